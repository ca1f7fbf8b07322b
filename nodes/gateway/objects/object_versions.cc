#include "nodes/gateway/objects/object_versions.h"

#include <algorithm>

#include "core/namespace/objects/lock_labels.h"
#include "nodes/client/directory_pages.h"
#include "nodes/gateway/objects/bucket_labels.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/s3/locks.h"

namespace dogfs::nodes {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;

std::unexpected<s3::Error> no_such_version() {
  return s3::refuse(ErrorCode::kNoSuchVersion, "The specified version does not exist.");
}

// The directory of the key's former versions.
s3::Result<std::string> former_path(const S3Call& call, std::string_view key) {
  TRY(place, s3::place_of(key));
  const std::string path = place.directory ? place.path + s3::path_of_last("") : place.path;
  return fmt::format("{}/{}{}/{}", call.bucket_path(), s3::kVersions, path, metadata::kOwnObject);
}

// Where the latest version is, or would be.
Task<s3::Result<std::string>> latest_path(S3Call& call, std::string key) {
  auto found = co_await find_latest(call, key);
  if (found) co_return std::move(found->path);
  if (found.error().code != ErrorCode::kNoSuchKey) co_return std::unexpected(found.error());
  CO_TRY(path, file_path(call, key));
  const auto there = co_await call.client.stat(path);
  const bool directory = there && there->attributes.kind == metadata::EntryKind::kDirectory;
  co_return directory ? fmt::format("{}/{}", path, metadata::kOwnObject) : path;
}

Task<s3::Result<>> drop(S3Call& call, metadata::Remove remove) {
  remove.forever = true;
  const std::string path = remove.path;
  const auto removed = co_await call.client.remove(std::move(remove));
  if (!removed && removed.error().is(Code::kPrecondition))
    co_return s3::refuse(ErrorCode::kPreconditionFailed, "The object was replaced meanwhile");
  if (!removed && removed.error().is(Code::kNotFound))
    co_return s3::refuse(ErrorCode::kNoSuchKey, "The object was removed meanwhile");
  CO_TRY_VOID(translate(removed));
  co_await prune(call, path);
  co_return s3::Result<>();
}

// The former version gets the key's path, in place of `replaced` if that is given.
Task<s3::Result<>> promote(S3Call& call, std::string former, std::string path,
                           std::optional<metadata::FileVersion> replaced) {
  CO_TRY_VOID(
      co_await place(call, path, {.absent = !replaced, .version = replaced}, [&](std::string at) {
        return call.client.rename(metadata::Rename{
            .from = former, .to = std::move(at), .no_replace = !replaced, .version = replaced});
      }));
  co_await prune(call, former);
  co_return s3::Result<>();
}

Versioning versioning_by(const Labels& bucket) {
  const auto state = find_label(bucket, LabelKind::kXattr, kVersioningLabel);
  if (!state) return Versioning::kNever;
  return *state == "Enabled" ? Versioning::kEnabled : Versioning::kSuspended;
}

}  // namespace

Task<s3::Result<Versioning>> versioning_of(S3Call& call) {
  CO_TRY(labels, co_await bucket_labels(call));
  co_return versioning_by(labels);
}

Task<s3::Result<>> change_versioning(S3Call& call, bool enabled) {
  CO_TRY(lock, co_await bucket_label(call, std::string(kLockConfigurationLabel)));
  if (!lock.empty() && !enabled)
    co_return s3::refuse(ErrorCode::kInvalidBucketState,
                         "The bucket has object lock, so versioning cannot be suspended");
  co_return co_await set_bucket_label(call, std::string(kVersioningLabel),
                                      enabled ? "Enabled" : "Suspended");
}

std::string version_id(const metadata::Attributes& attributes) {
  return find_label(attributes.inode.labels, LabelKind::kXattr, metadata::kVersionLabel)
      .value_or("null");
}

bool is_marker(const metadata::Attributes& attributes) {
  return find_label(attributes.inode.labels, LabelKind::kXattr, metadata::kMarkerLabel).has_value();
}

void NewVersion::label(Labels& labels) const {
  std::erase_if(labels, [](const metadata::Label& old) {
    return metadata::is_lock_label(old) ||
           (old.kind == LabelKind::kXattr &&
            (old.name == metadata::kVersionLabel || old.name == kAclLabel));
  });
  if (!id.empty()) set_label(labels, LabelKind::kXattr, metadata::kVersionLabel, id);
  for (const metadata::Label& one : lock) set_label(labels, one.kind, one.name, one.value);
}

void NewVersion::add_to(http::Headers& headers) const {
  if (!id.empty()) headers.add("x-amz-version-id", id);
}

Task<s3::Result<NewVersion>> new_version(S3Call& call, std::string key) {
  NewVersion out;
  CO_TRY(bucket, co_await bucket_labels(call));
  CO_TRY(lock, s3api::lock_of_new_object(call, bucket));
  out.lock = std::move(lock);
  const Versioning versioning = versioning_by(bucket);
  out.versioning = versioning;
  if (versioning == Versioning::kNever) co_return out;
  CO_TRY(directory, former_path(call, key));
  const bool enabled = versioning == Versioning::kEnabled;
  if (enabled) {
    const uint64_t high = call.env.random().next();
    out.id = fmt::format("{:016x}{:016x}", high, call.env.random().next());
  }
  out.keep =
      metadata::Keep{.directory = std::move(directory), .unversioned = enabled, .marker = {}};
  co_return out;
}

Task<s3::Result<std::vector<FoundObject>>> former_versions(S3Call& call, std::string key) {
  CO_TRY(directory, former_path(call, key));
  std::vector<FoundObject> out;
  metadata::ListQuery query{.path = directory, .after = {}};
  query.labels = {"etag", std::string(metadata::kVersionLabel),
                  std::string(metadata::kMarkerLabel)};
  for (DirectoryPages pages(call.client, query); !pages.at_end();) {
    auto listed = co_await pages.next();
    const bool none =
        !listed && (listed.error().is(Code::kNotFound) || listed.error().is(Code::kPrecondition));
    if (none) co_return out;
    if (!listed) co_return std::unexpected(translate(listed.error()));
    for (metadata::ListEntry& entry : *listed)
      out.push_back({directory + '/' + entry.name, std::move(entry.attributes)});
  }
  co_return out;
}

namespace {

constexpr int kVersionAttemptsMax = 16;  // others may change the same key

std::unexpected<s3::Error> key_is_busy() {
  return s3::refuse(ErrorCode::kSlowDown, "Other requests keep changing this key; try again");
}

struct KeyVersions {
  std::optional<FoundObject> latest;
  std::vector<FoundObject> former;
};

Task<s3::Result<std::optional<FoundObject>>> latest_if_any(S3Call& call, std::string key) {
  auto latest = co_await find_latest(call, std::move(key));
  if (latest) co_return *std::move(latest);
  if (latest.error().code == ErrorCode::kNoSuchKey) co_return std::nullopt;
  co_return std::unexpected(latest.error());
}

// Versions move between the key's path and its former ones, which are read one after the other. No
// version is missed or seen twice if the latest one is the same before and after.
Task<s3::Result<KeyVersions>> read_versions(S3Call& call, std::string key) {
  const auto file_of = [](const std::optional<FoundObject>& object) {
    return object ? object->file() : metadata::FileHandle();
  };
  CO_TRY(before, co_await latest_if_any(call, key));
  for (int i = 0; i < kVersionAttemptsMax; ++i) {
    CO_TRY(former, co_await former_versions(call, key));
    // Puts have overtaken it. They are left out, so that a busy key can be read, too.
    const auto overtaken = std::ranges::find(former, file_of(before), &FoundObject::file);
    if (overtaken != former.end()) {
      former.erase(former.begin(), overtaken + 1);
      co_return KeyVersions{std::move(before), std::move(former)};
    }
    CO_TRY(after, co_await latest_if_any(call, key));
    if (file_of(after) == file_of(before))
      co_return KeyVersions{std::move(before), std::move(former)};
    before = std::move(after);
  }
  co_return key_is_busy();
}

}  // namespace

Task<s3::Result<std::vector<FoundObject>>> all_versions(S3Call& call, std::string key) {
  CO_TRY(found, co_await read_versions(call, std::move(key)));
  if (found.latest) found.former.insert(found.former.begin(), *std::move(found.latest));
  co_return std::move(found.former);
}

Task<> forget_null(S3Call& call, std::string key) {
  const auto former = co_await former_versions(call, key);
  if (!former) co_return;
  const auto latest = co_await find_latest(call, key);
  // A marker that is the latest one is what was just made.
  const size_t first = !latest && !former->empty() && is_marker(former->front().attributes) ? 1 : 0;
  for (size_t i = first; i < former->size(); ++i)
    if (version_id((*former)[i].attributes) == "null")
      (void)co_await drop(call, {.path = (*former)[i].path});
}

Task<s3::Result<FoundObject>> find_version(S3Call& call, std::string key, std::string id) {
  const auto is_it = [&](const FoundObject& object) { return version_id(object.attributes) == id; };
  CO_TRY(latest, co_await latest_if_any(call, key));
  if (latest && is_it(*latest)) co_return *std::move(latest);
  for (int i = 0; i < kVersionAttemptsMax; ++i) {
    CO_TRY(all, co_await all_versions(call, key));
    const auto found = std::ranges::find_if(all, is_it);
    if (found == all.end()) co_return no_such_version();
    auto whole = co_await call.client.stat(found->path);  // with all its labels
    if (!whole && !whole.error().is(Code::kNotFound))
      co_return std::unexpected(translate(whole.error()));
    if (whole && version_id(whole->attributes) == id)
      co_return FoundObject{found->path, std::move(whole->attributes)};
  }
  co_return key_is_busy();
}

void Removal::add_to(http::Headers& headers) const {
  if (!version.empty()) headers.add("x-amz-version-id", version);
  if (marker) headers.add("x-amz-delete-marker", "true");
}

Task<s3::Result<Removal>> remove_latest(S3Call& call, std::string key, NewVersion marker,
                                        std::optional<metadata::FileVersion> only) {
  marker.keep->marker = marker.id;
  CO_TRY(path, co_await latest_path(call, key));
  std::string removed = path;
  CO_TRY_VOID(co_await place(call, path, {.absent = false, .version = only}, [&](std::string at) {
    removed = at;
    return call.client.remove(
        metadata::Remove{.path = std::move(at), .version = only, .keep = marker.keep});
  }));
  if (marker.versioning == Versioning::kSuspended) co_await forget_null(call, key);
  co_await prune(call, removed);
  co_return Removal{.version = marker.id.empty() ? "null" : marker.id, .marker = true};
}

namespace {

// Nothing: the version was not where it had been a moment ago.
using Attempt = std::optional<Removal>;

// The newest version gets the key's path if nothing hides it any more. The metadata refuse that
// when a marker has come in between.
Task<s3::Result<>> uncover(S3Call& call, std::string key) {
  s3::Result<> promoted;
  for (int i = 0; i < kVersionAttemptsMax; ++i) {
    CO_TRY(found, co_await read_versions(call, key));
    if (found.latest || found.former.empty() || is_marker(found.former.front().attributes))
      co_return s3::Result<>();
    CO_TRY(path, file_path(call, key));
    promoted = co_await promote(call, found.former.front().path, std::move(path), std::nullopt);
    if (promoted) break;
  }
  co_return promoted;
}

// The one before takes its place, if it is no marker.
Task<s3::Result<Attempt>> remove_current(S3Call& call, FoundObject latest,
                                         std::vector<FoundObject>& former) {
  const auto version = latest.attributes.version();
  const bool next = !former.empty() && !is_marker(former.front().attributes);
  auto removed = next ? co_await promote(call, former.front().path, latest.path, version)
                      : co_await drop(call, {.path = latest.path, .version = version});
  if (removed) co_return Removal{.version = version_id(latest.attributes), .marker = false};
  const ErrorCode code = removed.error().code;
  if (code == ErrorCode::kPreconditionFailed || code == ErrorCode::kNoSuchKey)
    co_return std::nullopt;
  co_return std::unexpected(removed.error());
}

Task<s3::Result<Attempt>> remove_former(S3Call& call, std::string id,
                                        std::vector<FoundObject>& former) {
  const auto found = std::ranges::find_if(
      former, [&](const FoundObject& object) { return version_id(object.attributes) == id; });
  if (found == former.end()) co_return Removal{.version = id, .marker = false};  // it is done
  const auto removed =
      co_await call.client.remove(metadata::Remove{.path = found->path, .forever = true});
  if (!removed && removed.error().is(Code::kNotFound)) co_return std::nullopt;
  CO_TRY_VOID(translate(removed));
  co_await prune(call, found->path);
  co_return Removal{.version = id, .marker = is_marker(found->attributes)};
}

}  // namespace

Task<s3::Result<Removal>> remove_one(S3Call& call, std::string key, std::string id) {
  for (int i = 0; i < kVersionAttemptsMax; ++i) {
    CO_TRY(found, co_await read_versions(call, key));
    auto& [latest, former] = found;
    const bool current = latest && version_id(latest->attributes) == id;
    CO_TRY(removed, current ? co_await remove_current(call, *latest, former)
                            : co_await remove_former(call, id, former));
    if (!removed) continue;
    // Also when the version was gone: the request may repeat one that was cut off here.
    if (!former.empty() && (removed->marker || current || !latest))
      CO_TRY_VOID(co_await uncover(call, key));
    co_return *removed;
  }
  co_return key_is_busy();
}

Task<s3::Result<Removal>> remove_key(S3Call& call, std::string key,
                                     std::optional<FoundObject> found, bool only) {
  if (found && found->is_directory()) {
    metadata::SetAttributes change;  // what is in it stays
    change.path = found->path;
    change.labels = {{LabelKind::kXattr, std::string(metadata::kImpliedLabel), ""}};
    CO_TRY_VOID(translate(co_await call.client.set_attributes(std::move(change))));
    co_await prune(call, found->path + "/");
    co_return Removal();
  }
  std::optional<metadata::FileVersion> version;
  if (found) version = found->attributes.version();
  CO_TRY(marker, co_await new_version(call, key));
  if (marker.keep)
    co_return co_await remove_latest(call, std::move(key), std::move(marker),
                                     only ? version : std::nullopt);
  if (!found) co_return Removal();
  const auto removed =
      co_await call.client.remove(metadata::Remove{.path = found->path, .version = version});
  if (!removed && removed.error().is(Code::kPrecondition))
    co_return s3::refuse(ErrorCode::kPreconditionFailed, "The object was changed meanwhile");
  if (!removed && !removed.error().is(Code::kNotFound))
    co_return std::unexpected(translate(removed.error()));
  co_await prune(call, found->path);
  co_return Removal();
}

}  // namespace dogfs::nodes
