#include "nodes/gateway/objects/object_place.h"

#include "core/http/etag.h"
#include "nodes/client/directory_pages.h"
#include "nodes/gateway/objects/bucket_labels.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_versions.h"

namespace dogfs::nodes {
namespace {

using metadata::EntryKind;
using metadata::LabelKind;
using s3::ErrorCode;

std::string own_object(const std::string& directory) {
  return fmt::format("{}/{}", directory, metadata::kOwnObject);
}

std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

bool is_implied(const metadata::Attributes& directory) {
  return find_label(directory.inode.labels, LabelKind::kXattr, metadata::kImpliedLabel).has_value();
}

std::unexpected<s3::Error> no_such_key() {
  return s3::refuse(ErrorCode::kNoSuchKey, "The specified key does not exist.");
}

Task<s3::Result<FoundObject>> missing(S3Call& call) {
  CO_TRY_VOID(co_await check_bucket(call));
  co_return no_such_key();
}

// A key with a slash at its end: an object with bytes, or the directory, if somebody made it.
Task<s3::Result<FoundObject>> find_marker(S3Call& call, std::string directory, std::string file) {
  if (auto found = co_await call.client.stat(file))
    co_return FoundObject{std::move(file), std::move(found->attributes)};
  auto found = co_await call.client.stat(directory);
  if (!found && !found.error().is(Code::kNotFound) && !found.error().is(Code::kPrecondition))
    co_return std::unexpected(translate(found.error()));
  if (!found || found->attributes.kind != EntryKind::kDirectory || is_implied(found->attributes))
    co_return co_await missing(call);
  co_return FoundObject{std::move(directory), std::move(found->attributes)};
}

}  // namespace

Task<s3::Result<>> check_bucket(S3Call& call) {
  CO_TRY_VOID(co_await bucket_labels(call));
  co_return s3::Result<>();
}

s3::Result<std::string> file_path(const S3Call& call, std::string_view key) {
  TRY(place, s3::place_of(key));
  if (!place.directory) return call.bucket_path() + place.path;
  return call.bucket_path() + place.path + s3::path_of_last("");
}

Task<s3::Result<FoundObject>> find_latest(S3Call& call, std::string key) {
  CO_TRY(place, s3::place_of(key));
  std::string path = call.bucket_path() + place.path;
  if (place.directory) {
    CO_TRY(file, file_path(call, key));
    co_return co_await find_marker(call, std::move(path), std::move(file));
  }
  auto found = co_await call.client.stat(path);
  if (found && found->attributes.kind == EntryKind::kDirectory) {
    path = own_object(path);
    found = co_await call.client.stat(path);
  }
  if (found) co_return FoundObject{std::move(path), std::move(found->attributes)};
  const bool gone = found.error().is(Code::kNotFound) || found.error().is(Code::kPrecondition);
  if (!gone) co_return std::unexpected(translate(found.error()));
  co_return co_await missing(call);
}

Task<s3::Result<FoundObject>> find_object(S3Call& call, std::string key) {
  const std::string version = call.parameter("versionId");
  if (version.empty()) co_return co_await find_latest(call, std::move(key));
  auto found = co_await find_version(call, std::move(key), version);
  if (found && is_marker(found->attributes))
    co_return s3::refuse(ErrorCode::kMethodNotAllowed,
                         "The specified method is not allowed against this resource: the version "
                         "is a delete marker");
  co_return found;
}

Task<s3::Result<WriteCondition>> write_condition(S3Call& call) {
  const auto match = call.headers().find("if-match");
  const auto none = call.headers().find("if-none-match");
  if (none && !match && http::trimmed(*none) == "*")
    co_return WriteCondition{.absent = true, .version = {}};
  if (!none && !match) co_return WriteCondition();
  const auto found = co_await find_latest(call, call.key);
  if (!found && (match || found.error().code != ErrorCode::kNoSuchKey))
    co_return std::unexpected(found.error());
  if (!found) co_return WriteCondition{.absent = true, .version = {}};
  const std::string tag = tag_of(found->attributes);
  if ((match && !http::names_tag(*match, tag)) || (none && http::names_tag(*none, tag)))
    co_return s3::refuse(ErrorCode::kPreconditionFailed,
                         "At least one of the pre-conditions you specified did not hold");
  co_return WriteCondition{.absent = false, .version = found->attributes.version()};
}

Task<s3::Result<>> make_way(S3Call& call, std::string& path, Error refused,
                            WriteCondition condition) {
  // Of a directory on the way, or of the whole path.
  const bool missing = refused.is(Code::kNotFound);
  const bool file_in_the_way = refused.is(Code::kPrecondition) && !condition.version;
  if (missing || file_in_the_way) {
    CO_TRY_VOID(co_await check_bucket(call));
    const std::string parent = parent_of(path);
    if (parent == call.bucket_path()) co_return std::unexpected(translate(refused));
    metadata::MakeDirectory make{.path = parent, .parents = true, .policy = {}, .implied = true};
    CO_TRY_VOID(translate(co_await call.client.make_directory(std::move(make))));
    co_return s3::Result<>();
  }
  if (refused.is(Code::kPrecondition))
    co_return s3::refuse(ErrorCode::kPreconditionFailed,
                         "At least one of the pre-conditions you specified did not hold");
  if (!refused.is(Code::kExists)) co_return std::unexpected(translate(refused));
  const auto there = co_await call.client.stat(path);
  const bool file = there && there->attributes.kind != EntryKind::kDirectory;
  if (file && condition.absent)
    co_return s3::refuse(ErrorCode::kPreconditionFailed,
                         "At least one of the pre-conditions you specified did not hold");
  // The directory that was in the way may have been pruned since: the next attempt tells.
  if (!there || file) co_return s3::Result<>();
  metadata::SetAttributes mark;
  mark.path = path;
  mark.labels = {{LabelKind::kXattr, std::string(metadata::kOwnLabel), ""}};
  const auto marked = co_await call.client.set_attributes(std::move(mark));
  if (!marked && marked.error().is(Code::kNotFound)) co_return s3::Result<>();
  if (!marked) co_return std::unexpected(translate(marked.error()));
  path = own_object(path);
  co_return s3::Result<>();
}

Task<> prune(S3Call& call, std::string path) {
  for (path = parent_of(path); path.size() > call.bucket_path().size(); path = parent_of(path)) {
    const auto content = co_await call.client.list(path, "", 1);
    if (!content || !content->listing.entries.empty()) co_return;
    const auto directory = co_await call.client.stat(path);
    if (!directory || !is_implied(directory->attributes)) co_return;
    if (!co_await call.client.remove(path, false, true)) co_return;  // somebody uses it again
  }
}

Task<> prune_below(S3Call& call, std::string path) {
  for (DirectoryPages pages(call.client, path); !pages.at_end();) {
    const auto listed = co_await pages.next();
    if (!listed) co_return;
    for (const metadata::ListEntry& entry : *listed) {
      if (entry.attributes.kind != EntryKind::kDirectory) continue;
      const std::string below = fmt::format("{}/{}", path, entry.name);
      co_await prune_below(call, below);
      const auto directory = co_await call.client.stat(below);
      if (directory && is_implied(directory->attributes))
        (void)co_await call.client.remove(below, false, true);
    }
  }
}

}  // namespace dogfs::nodes
