#include "nodes/gateway/rest/objects.h"

#include <nlohmann/json.hpp>

#include "core/namespace/path.h"
#include "nodes/gateway/objects/bucket_labels.h"
#include "nodes/gateway/objects/object_store.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"

namespace dogfs::nodes::rest {

std::unique_ptr<InternalCall> object_at(RestCall& call, const std::string& path) {
  const auto names = metadata::parse_path(path);
  if (!names || names->size() < 2 || names->front().starts_with('.')) return nullptr;
  const std::string bucket(names->front());
  auto object = std::make_unique<InternalCall>(
      call.env, call.client, bucket, path.substr(bucket.size() + 2), call.exchange.request());
  if (file_path(object->call, object->call.key) != path) return nullptr;
  return object;
}

Result<std::unique_ptr<InternalCall>> required_object(RestCall& call, const std::string& path) {
  if (auto object = object_at(call, path)) return object;
  return fail(Code::kPrecondition, "{} is not in a bucket; choose a path below a directory of /",
              metadata::shown(path));
}

Task<Result<NewVersion>> version_at(RestCall& call, std::string path) {
  const auto object = object_at(call, path);
  if (!object) {
    const size_t slash = path.find('/', 1);
    if (slash == std::string::npos || !metadata::parse_path(path)) co_return NewVersion();
    const auto bucket = co_await call.access.bucket(path.substr(1, slash - 1));
    if (!bucket || !bucket->versioned) co_return NewVersion();
    co_return fail(
        Code::kPrecondition,
        "{} is not the key of its object, so no version could be kept; change it through S3",
        metadata::shown(path));
  }
  auto version = co_await new_version(object->call, object->call.key);
  // The write itself says better what is missing.
  if (!version && version.error().code == s3::ErrorCode::kNoSuchBucket) co_return NewVersion();
  co_return from_s3(std::move(version));
}

Task<> finish_version(RestCall& call, std::string path, NewVersion version) {
  if (version.versioning != Versioning::kSuspended) co_return;
  const auto object = object_at(call, path);
  co_await forget_null(object->call, object->call.key);
}

Task<Result<FoundObject>> find_readable(RestCall& call, std::string path, std::string version) {
  if (version.empty()) {
    CO_TRY_VOID(co_await call.may("s3:GetObject", path));
    CO_TRY(found, co_await call.client.stat(path));
    co_return FoundObject{std::move(path), std::move(found.attributes)};
  }
  CO_TRY(object, required_object(call, path));
  object->call.query = {{"versionId", std::move(version)}};
  auto found = from_s3(co_await find_object(object->call, object->call.key));
  CO_TRY_VOID(co_await call.may("s3:GetObjectVersion", path,
                                found ? found->attributes : metadata::Attributes()));
  co_return found;
}

Task<Result<void>> copy_to(RestCall& call, FoundObject source, std::string to, bool replace) {
  CO_TRY(version, co_await version_at(call, to));
  if (source.attributes.appending && !version.keep) {  // only this ends its open block
    CO_TRY_VOID(co_await call.client.copy(source.path, to, replace));
    co_return Result<void>();
  }
  metadata::Copy copy{.from = source.path,
                      .to = to,
                      .from_version = source.attributes.version(),
                      .attributes = source.attributes.inode,
                      .keep = version.keep};
  if (!replace) copy.condition = metadata::PublishCondition::kIfAbsent;
  version.label(copy.attributes->labels);
  CO_TRY_VOID(co_await call.client.copy(std::move(copy)));
  co_await finish_version(call, std::move(to), std::move(version));
  co_return Result<void>();
}

Task<Result<void>> list_versions(RestCall& call) {
  const std::string path = call.parameter("path");
  CO_TRY(object, required_object(call, path));
  CO_TRY_VOID(co_await call.may("s3:ListBucketVersions", object->call.bucket_path()));
  CO_TRY(all, from_s3(co_await all_versions(object->call, object->call.key)));
  auto versions = nlohmann::json::array();
  for (const FoundObject& one : all)
    versions.push_back({{"version", version_id(one.attributes)},
                        {"deleted", is_marker(one.attributes)},
                        {"bytes", one.attributes.length},
                        {"modified", time_text(one.attributes.modified)}});
  co_return co_await call.answer({{"path", path}, {"versions", versions}});
}

// As S3 has it: a copy becomes the latest version, and all others stay.
Task<Result<void>> restore_version(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  CO_TRY(id, text_of(body, "version"));
  CO_TRY_VOID(co_await call.may("s3:PutObject", path));
  CO_TRY(object, required_object(call, path));
  CO_TRY(found, co_await find_readable(call, path, id));
  CO_TRY(version, co_await version_at(call, path));
  CopySource source{.object = found};
  CO_TRY_VOID(
      from_s3(co_await copy(object->call, source, found.attributes.inode.labels, {}, version)));
  co_await finish_version(call, path, std::move(version));
  co_return co_await call.answer({{"path", path}});
}

Task<Result<void>> set_versioning(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  if (path.size() < 2 || path.rfind('/') != 0 || !body["enabled"].is_boolean())
    co_return fail(Code::kInvalid,
                   R"(give a bucket and a flag, as in {{"path": "/photos", "enabled": true}})");
  CO_TRY_VOID(co_await call.may("s3:PutBucketVersioning", path));
  InternalCall bucket(call.env, call.client, path.substr(1), "");
  bucket.call.access = &call.access;
  CO_TRY_VOID(from_s3(co_await change_versioning(bucket.call, flag_of(body, "enabled"))));
  co_return co_await call.answer({{"path", path}});
}

}  // namespace dogfs::nodes::rest
