#include "nodes/gateway/objects/version_walk.h"

#include "core/s3/key_path.h"
#include "nodes/gateway/objects/object_versions.h"

namespace dogfs::nodes {

VersionWalk::VersionWalk(S3Call& call, const WalkOptions& options)
    : call_(call),
      latest_(call.client, call.bucket_path(), options),
      former_(call.client, fmt::format("{}/{}", call.bucket_path(), s3::kVersions), options) {}

Task<s3::Result<std::optional<VersionWalk::Item>>> VersionWalk::next() {
  if (!std::exchange(begun_, true)) CO_TRY_VOID(co_await advance(true, true));
  while (next_latest_ || next_former_) {
    const bool latest = next_latest_ && (!next_former_ || next_latest_->key <= next_former_->key);
    Item out{.key = latest ? next_latest_->key : next_former_->key, .versions = {}};
    const bool former = next_former_ && next_former_->key == out.key;
    const bool is_key = former && next_former_->attributes;
    if (is_key) {
      CO_TRY(objects, co_await all_versions(call_, out.key));  // the walk may be outdated
      for (FoundObject& object : objects) out.versions.push_back(std::move(object.attributes));
    } else if (latest && next_latest_->attributes) {
      out.versions.push_back(*next_latest_->attributes);
    }
    CO_TRY_VOID(co_await advance(latest, former));
    if (!is_key || !out.versions.empty()) co_return out;  // else it was removed meanwhile
  }
  co_return std::nullopt;
}

// A bucket without former versions has no directory for them.
Task<s3::Result<>> VersionWalk::advance(bool latest, bool former) {
  if (latest) {
    CO_TRY(item, co_await latest_.next());
    next_latest_ = std::move(item);
  }
  if (!former) co_return s3::Result<>();
  auto item = co_await former_.next();
  if (!item && item.error().code != s3::ErrorCode::kNoSuchKey)
    co_return std::unexpected(item.error());
  next_former_ = std::move(item).value_or(std::nullopt);
  co_return s3::Result<>();
}

}  // namespace dogfs::nodes
