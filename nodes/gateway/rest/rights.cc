// The actions that the caller has at a path, so that a page can offer only those. The answer is a
// hint: each request is authorised again.

#include <array>

#include <nlohmann/json.hpp>

#include "core/namespace/api/path.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/handlers.h"

namespace dogfs::nodes::rest {
namespace {

enum class Scope : uint8_t { kListing, kNewObject, kObject, kVersion, kBucket };

struct Right {
  const char* name;
  const char* action;
  Scope scope;
  bool outside_buckets = false;  // the root key also has this right outside buckets
};
constexpr auto kRights = std::to_array<Right>({
    {"list", "s3:ListBucket", Scope::kListing, true},
    {"list_versions", "s3:ListBucketVersions", Scope::kListing},
    {"read", "s3:GetObject", Scope::kObject, true},
    {"write", "s3:PutObject", Scope::kNewObject, true},
    {"delete", "s3:DeleteObject", Scope::kObject, true},
    {"read_version", "s3:GetObject", Scope::kVersion},
    {"delete_version", "s3:DeleteObject", Scope::kVersion},
    {"read_policy", "s3:GetBucketPolicy", Scope::kBucket},
    {"write_policy", "s3:PutBucketPolicy", Scope::kBucket},
    {"read_public_access", "s3:GetBucketPublicAccessBlock", Scope::kBucket},
    {"write_public_access", "s3:PutBucketPublicAccessBlock", Scope::kBucket},
    {"read_lifecycle", "s3:GetLifecycleConfiguration", Scope::kBucket},
    {"write_lifecycle", "s3:PutLifecycleConfiguration", Scope::kBucket},
    {"read_tags", "s3:GetBucketTagging", Scope::kBucket},
    {"write_tags", "s3:PutBucketTagging", Scope::kBucket},
    {"read_versioning", "s3:GetBucketVersioning", Scope::kBucket},
    {"write_versioning", "s3:PutBucketVersioning", Scope::kBucket},
});

// A placeholder name for checking the rights on an arbitrary key in a folder.
constexpr std::string_view kAnyName = "*";

struct RequestedResource {
  BucketPointer bucket;
  std::string prefix;
  std::string key;
  Labels labels;  // the object's labels, if it exists
};

Task<Result<bool>> has_right(RestCall& call, RequestedResource place, Right right) {
  ObjectRequest request{.bucket_name = place.bucket->name, .bucket = place.bucket};
  if (right.scope == Scope::kBucket) co_return co_await allows(call, right.action, request);
  if (right.scope != Scope::kListing) request.key = place.key;
  if (right.scope == Scope::kListing || right.scope == Scope::kNewObject) {
    const AccessFacts facts =
        request.key.empty() ? listing_facts(call, place.prefix) : creation_facts(call, {});
    const auto decision = co_await check_action(call, right.action, request, facts);
    co_return decision.has_value();
  }
  if (right.scope == Scope::kVersion) request.version = metadata::kNullVersion;
  co_return co_await would_allow(call, right.action, std::move(request), place.labels);
}

// Returns nothing if the path is in no bucket.
Task<Result<std::optional<RequestedResource>>> requested_resource(RestCall& call,
                                                                  std::string path) {
  const bool named_folder = path.size() > 1 && path.ends_with('/');
  if (named_folder) path.pop_back();
  CO_TRY_VOID(metadata::parse_path(path));
  const auto folder = folder_of(path);
  const auto object = metadata::key_of_path(path);
  if (!folder && !object) co_return std::nullopt;
  auto bucket = from_s3(co_await call.objects.bucket(folder ? folder->bucket : object->bucket));
  if (!bucket && bucket.error().is(Code::kNotFound)) co_return std::nullopt;
  CO_TRY_VOID(bucket);
  CO_TRY(directory, co_await is_known_directory(call, path));
  if (folder && (named_folder || directory || !object))
    co_return RequestedResource{
        *bucket, folder->prefix, folder->prefix + std::string(kAnyName), {}};
  RequestedResource place{*bucket, object->key, object->key, {}};
  CO_TRY(found, co_await attributes_at(call, path));
  if (found && found->kind == metadata::EntryKind::kFile) place.labels = found->inode.labels;
  co_return place;
}

}  // namespace

Task<Result<void>> show_rights(RestCall& call) {
  const std::string path = call.parameter("path", "/");
  CO_TRY(place, co_await requested_resource(call, path));
  nlohmann::json rights = {{"set_quota", call.is_admin("admin:SetQuota")}};
  rights["create_bucket"] =
      call.access.check_own(call.caller, "s3:CreateBucket", kAnyName, call.facts()).has_value();
  for (const Right& right : kRights) {
    rights[right.name] = call.caller.root && right.outside_buckets;
    if (!place) continue;
    CO_TRY(held, co_await has_right(call, *place, right));
    rights[right.name] = held;
  }
  if (path == "/")
    rights["list"] =
        call.access.check_own(call.caller, "s3:ListAllMyBuckets", "", call.facts()).has_value();
  co_return co_await call.answer({{"path", path}, {"rights", std::move(rights)}});
}

}  // namespace dogfs::nodes::rest
