// Changes of directories over REST: `dogfs mkdir` and `dogfs quota`.

#include <nlohmann/json.hpp>

#include "core/namespace/api/path.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

class NoBytes final : public ByteSource {
 public:
  Task<Result<Buffer>> read(size_t /*max*/) override { co_return Buffer(); }
};

// Creates a folder as S3's own tools do: as an empty object whose key ends with a slash.
Task<Result<void>> put_folder_key(RestCall& call, std::string path, BucketKey object,
                                  bool parents) {
  const metadata::ObjectConditions absent{.none_match = {"*"}};
  ObjectRequest request =
      creation_request(call, {object.bucket, object.key + '/'}, {}, creation_facts(call, absent));
  CO_TRY_VOID(to_path_result(co_await call.objects.admit(request), request));
  CO_TRY(there, co_await attributes_at(call, path));
  CO_TRY(seen, co_await may_see(call, request.bucket, object.key));
  CO_TRY(directory, co_await is_known_directory(call, path));
  if (directory && parents) co_return Result<void>();
  if (directory || (seen && there && there->kind == metadata::EntryKind::kFile))
    co_return fail(Code::kExists, "{} exists already", metadata::shown(path));
  NoBytes nothing;
  ObjectBody body(call.env, nothing, {.length = 0});
  const auto stored =
      to_path_result(co_await call.objects.put(request, body, {.conditions = absent}), request);
  if (stored || (parents && stored.error().is(Code::kExists))) co_return Result<void>();
  co_return fail(stored.error());
}

Task<Result<void>> create_own_bucket(RestCall& call, std::string name) {
  const std::string path = '/' + name;
  call.exchange.request().note->path = path;
  if (!call.access.check_own(call.caller, "s3:CreateBucket", name, call.facts()))
    co_return fail(Code::kDenied, "no access policy lets {} do this with {}: s3:CreateBucket",
                   call.caller.name, metadata::shown(path));
  if (!is_new_bucket_name(name))
    co_return fail(
        Code::kInvalid,
        "{} cannot be a bucket; use 3 to 63 lower-case letters, digits, hyphens and dots",
        metadata::shown(path));
  Labels labels;
  set_label(labels, metadata::LabelKind::kXattr, metadata::kAclLabel,
            s3::acl_text(s3::private_acl(call.caller.id)));
  const auto made = co_await call.objects.create_bucket(std::move(name), std::move(labels));
  if (made || made.error().code != s3::ErrorCode::kBucketAlreadyExists) co_return from_s3(made);
  co_return fail(Code::kExists, "{} exists already", metadata::shown(path));
}

// A null or missing member means no limit.
Result<std::optional<uint64_t>> limit_in(const nlohmann::json& body, const char* name) {
  const auto limit = body.value(name, nlohmann::json());
  if (limit.is_null()) return std::nullopt;
  if (limit.is_number_unsigned()) return limit.get<uint64_t>();
  return fail(Code::kInvalid, "\"{}\" must be a whole number from 0 up, or null for no limit",
              name);
}

}  // namespace

Task<Result<void>> make_directory(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  if (const auto bucket = folder_of(path); bucket && parent_of(path) == "/" && !call.caller.root) {
    CO_TRY_VOID(co_await create_own_bucket(call, bucket->bucket));
    co_return co_await call.answer({{"path", path}});
  }
  CO_TRY(object, object_at(call, path));
  const bool parents = flag_of(body, "parents");
  if (call.caller.root) {
    // A directory that holds only noncurrent versions is in nobody's way.
    CO_TRY(there, co_await attributes_at(call, path));
    if (!object || !there || there->kind == metadata::EntryKind::kFile) {
      CO_TRY_VOID(co_await call.client.make_directory(path, parents, std::nullopt));
      object.reset();
    }
  }
  if (object) CO_TRY_VOID(co_await put_folder_key(call, path, *std::move(object), parents));
  co_return co_await call.answer({{"path", path}});
}

Task<Result<void>> set_quota(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY(bytes, limit_in(body, "bytes"));
  CO_TRY(entries, limit_in(body, "entries"));
  CO_TRY_VOID(co_await call.client.set_quota(path, {bytes, entries}));
  co_return co_await call.answer({{"path", path}});
}

}  // namespace dogfs::nodes::rest
