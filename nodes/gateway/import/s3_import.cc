#include "nodes/gateway/import/s3_import.h"

#include <algorithm>
#include <charconv>
#include <map>

#include "core/env/nursery.h"
#include "core/http/date.h"
#include "core/namespace/api/path.h"

namespace dogfs::nodes {
namespace {

using metadata::LabelKind;
using metadata::Versioning;

constexpr std::string_view kImportedLabel = "s3.imported";  // the ETag at the time of the import
constexpr size_t kFailuresKept = 20;

// The bytes of one version in the other store, range by range.
class RemoteObject final : public ByteSource {
 public:
  RemoteObject(RemoteBucket& remote, const s3::ListedObject& object, std::string first_range)
      : remote_(remote), object_(object), ready_(Buffer::take(std::move(first_range))) {}

  Task<Result<Buffer>> read(size_t max) override {
    if (offset_ >= object_.size) co_return Buffer();
    if (ready_.empty()) {
      CO_TRY(answer, co_await remote_.read(object_, offset_));
      ready_ = Buffer::take(std::move(answer.body));
    }
    Buffer piece = ready_.slice(0, std::min(max, ready_.size()));
    ready_ = ready_.suffix(piece.size());
    offset_ += piece.size();
    co_return piece;
  }

 private:
  RemoteBucket& remote_;
  const s3::ListedObject& object_;
  Buffer ready_;
  uint64_t offset_ = 0;
};

// The raw MD5 from the ETag; nothing after a multipart upload, or with SSE-KMS or SSE-C.
std::optional<std::string> md5_of(const s3::ListedObject& object, const http::Headers& headers) {
  if (object.tag.size() != 32 ||
      headers.get("x-amz-server-side-encryption").starts_with("aws:kms") ||
      headers.has("x-amz-server-side-encryption-customer-algorithm"))
    return std::nullopt;
  std::string md5;
  for (size_t i = 0; i < object.tag.size(); i += 2) {
    const char* digits = object.tag.data() + i;
    uint8_t byte = 0;
    if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return std::nullopt;
    md5 += static_cast<char>(byte);
  }
  return md5;
}

std::optional<WallTime> wall_time_of(std::optional<int64_t> seconds) {
  constexpr int64_t kNanoseconds = 1'000'000'000;
  if (!seconds || *seconds < 0 || *seconds > INT64_MAX / kNanoseconds) return std::nullopt;
  return WallTime{*seconds * kNanoseconds};
}

bool was_written_since(const metadata::ObjectVersion& here, const s3::ListedObject& object) {
  return !here.delete_marker &&
         find_label(here.labels, LabelKind::kXattr, kImportedLabel) != here.etag &&
         here.modified.seconds() >= http::parse_iso_date(object.modified).value_or(0);
}

// Some stores list delete markers apart from the other versions: then only times tell the order.
std::vector<s3::ListedObject> newest_first(const std::vector<s3::ListedObject>& listed) {
  const auto like_first = [&](const auto& entry) { return entry.marker == listed.front().marker; };
  if (!std::ranges::is_partitioned(listed, like_first)) return listed;
  const auto others = std::ranges::partition_point(listed, like_first);
  std::vector<s3::ListedObject> out;
  std::merge(listed.begin(), others, others, listed.end(), std::back_inserter(out),
             [](const auto& a, const auto& b) {
               return std::tie(a.latest, a.modified) > std::tie(b.latest, b.modified);
             });
  return out;
}

}  // namespace

Task<Result<ImportCounts>> S3Import::run() {
  RemoteBucket remote(env_, request_.from);
  CO_TRY(versions, co_await wants_versions(remote));
  versions_ = versions;
  std::map<std::string, Versions> listed;
  http::Query from;
  do {
    CO_TRY(page, co_await remote.list(request_.from.prefix, versions_, from));
    if (from.empty()) CO_TRY_VOID(co_await prepare_bucket());
    from = std::move(page.next);
    for (s3::ListedObject& object : page.objects) {
      if (!versions_) object.version.clear();
      listed[object.key].push_back(object);
    }
    std::vector<Versions> keys;
    while (listed.size() > (from.empty() ? 0 : 1))  // the next page may have more of the last key
      keys.push_back(std::move(listed.extract(listed.begin()).mapped()));
    size_t next = 0;
    co_await nursery(env_, [&](Nursery& children) {
      for (uint32_t i = 0; i < request_.at_once; ++i) children.spawn(copy_keys(remote, keys, next));
      return children.join();
    });
    if (remote.fatal_error()) co_return fail(*remote.fatal_error());
  } while (!from.empty());
  co_return counts_;
}

Task<Result<bool>> S3Import::wants_versions(RemoteBucket& remote) const {
  if (request_.latest_only) co_return false;
  const auto versions = co_await remote.has_versions();
  if (versions || remote.fatal_error()) co_return versions;
  // If listing fails too, report that error, which is more helpful.
  CO_TRY_VOID(co_await remote.list(request_.from.prefix, false, {}));
  co_return fail(versions.error().code,
                 "cannot tell whether {} has versions ({}); give --latest to do without them",
                 request_.from.bucket, versions.error().message);
}

// Versions need versioning, but the import does not overrule an owner who has suspended it.
Task<Result<void>> S3Import::prepare_bucket() {
  auto bucket = co_await objects_.bucket(request_.to);
  if (!bucket && bucket.error().code == s3::ErrorCode::kNoSuchBucket) {
    const auto made = co_await objects_.create_bucket(request_.to, {});
    if (!made && made.error().code != s3::ErrorCode::kBucketAlreadyExists) co_return from_s3(made);
    bucket = co_await objects_.bucket(request_.to);
  }
  if (!bucket) co_return fail(from_s3(bucket.error()));
  versioning_here_ = (*bucket)->versioning;
  if (!versions_ || versioning_here_ == Versioning::kEnabled) co_return Result<void>();
  if (versioning_here_ == Versioning::kSuspended)
    co_return fail(Code::kPrecondition,
                   "the other bucket has versions, but versioning is suspended in {}; enable it, "
                   "or give --latest",
                   request_.to);
  versioning_here_ = Versioning::kEnabled;
  ObjectRequest request{.bucket_name = request_.to};
  co_return from_s3(co_await objects_.change_bucket(request, [] {
    return LabelChanges{
        .labels = {{LabelKind::kXattr, std::string(metadata::kVersioningLabel), "Enabled"}}};
  }));
}

Task<> S3Import::copy_keys(RemoteBucket& remote, std::vector<Versions>& keys, size_t& next) {
  while (next < keys.size() && !remote.fatal_error()) {
    const Versions& versions = keys[next++];
    const auto copied = co_await copy_key(remote, newest_first(versions));
    if (copied) continue;
    ++counts_.failed;
    if (counts_.failures.size() < kFailuresKept)
      counts_.failures.push_back(
          fmt::format("{}: {}", metadata::shown(versions.front().key), copied.error().message));
  }
}

// Copies a key's missing versions, oldest first. Stops at a failure, to preserve their order.
Task<Result<void>> S3Import::copy_key(RemoteBucket& remote, Versions versions) {
  CO_TRY(missing, co_await count_missing(versions));
  counts_.left_alone += versions.size() - missing;
  while (missing > 0) {
    const s3::ListedObject& object = versions[--missing];
    CO_TRY(conditions, co_await protect_newer(object));
    if (object.marker)
      CO_TRY_VOID(co_await copy_marker(object));
    else
      CO_TRY_VOID(co_await copy_object(remote, object, std::move(conditions)));
    ++counts_.objects;
    counts_.bytes += object.size;
  }
  co_return Result<void>();
}

// The number of versions that are newer than all which are here. Versions are looked up one by one,
// so the cost follows the missing versions, however many the key has here.
Task<Result<size_t>> S3Import::count_missing(Versions versions) {
  for (size_t i = 0; i < versions.size(); ++i) {
    CO_TRY(here, co_await is_already_imported(versions[i]));
    if (!here) continue;
    // An import with --latest copies a null version without the older ones, so check the next, too.
    if (versions[i].version != metadata::kNullVersion || i + 1 == versions.size()) co_return i;
    CO_TRY(older_here, co_await is_already_imported(versions[i + 1]));
    if (older_here) co_return i;
  }
  co_return versions.size();
}

Task<Result<bool>> S3Import::is_already_imported(s3::ListedObject object) {
  CO_TRY(found, co_await find(object.key, object.version));
  co_return found && found->delete_marker == object.marker &&
      (object.marker || found->etag == object.tag);
}

Task<Result<S3Import::Found>> S3Import::find(std::string key, std::string version) {
  ObjectRequest request{
      .bucket_name = request_.to, .key = std::move(key), .version = std::move(version)};
  auto found = co_await objects_.find(request);
  if (found) co_return Found(*std::move(found));
  const s3::ErrorCode code = found.error().code;
  if (code == s3::ErrorCode::kNoSuchKey || code == s3::ErrorCode::kNoSuchVersion) co_return Found();
  co_return fail(from_s3(found.error()));
}

// Refuses to overwrite a newer object with the version id "null", which would be lost for good.
// Returns preconditions that make the put fail if that object changes meanwhile.
Task<Result<metadata::ObjectConditions>> S3Import::protect_newer(s3::ListedObject object) {
  const bool replaces =
      versioning_here_ != Versioning::kEnabled || object.version == metadata::kNullVersion;
  metadata::ObjectConditions conditions;
  if (!replaces) co_return conditions;
  CO_TRY(here, co_await find(object.key, std::string(metadata::kNullVersion)));
  if (here && was_written_since(*here, object))
    co_return fail(Code::kExists, "the object here is newer; remove it to import the older object");
  if (here && here->latest && !here->delete_marker) conditions.match = {here->etag};
  if (!here && versioning_here_ == Versioning::kNever) conditions.none_match = {"*"};
  co_return conditions;
}

Task<Result<void>> S3Import::copy_marker(s3::ListedObject marker) {
  ObjectRequest request{.bucket_name = request_.to, .key = marker.key};
  const auto removed = co_await objects_.remove(
      request,
      {.marker = marker.version, .modified = wall_time_of(http::parse_iso_date(marker.modified))});
  if (!removed) co_return fail(from_s3(removed.error()));
  co_return Result<void>();
}

Task<Result<void>> S3Import::copy_object(RemoteBucket& remote, s3::ListedObject object,
                                         metadata::ObjectConditions conditions) {
  CO_TRY(first, co_await remote.read(object, 0));
  const http::Headers& headers = first.headers;
  CO_TRY(labels, from_s3(labels_of(headers)));
  if (headers.has("x-amz-tagging-count")) {
    CO_TRY(tags, co_await remote.tags(object));
    for (const s3::Tag& tag : tags) set_label(labels, LabelKind::kTag, tag.name, tag.value);
  }
  if (!object.tag.empty()) set_label(labels, LabelKind::kHeader, metadata::kEtagLabel, object.tag);
  set_label(labels, LabelKind::kXattr, kImportedLabel, object.tag);
  NewObject made{
      .labels = std::move(labels), .conditions = std::move(conditions), .version = object.version};
  made.transfer.size = object.size;
  made.transfer.modified = wall_time_of(http::parse_http_date(headers.get("last-modified")));
  const auto md5 = md5_of(object, headers);
  RemoteObject source(remote, object, std::move(first.body));
  ObjectBody body(env_, source, {.length = object.size, .md5 = md5});
  ObjectRequest request{.bucket_name = request_.to, .key = object.key};
  const auto put = co_await objects_.put(request, body, std::move(made));
  if (!put && put.error().code == s3::ErrorCode::kBadDigest)
    co_return fail(Code::kCorrupt, "its bytes do not have the MD5 {} that the other store lists",
                   object.tag);
  if (!put) co_return fail(from_s3(put.error()));
  if (headers.has("x-amz-object-lock-mode") || headers.get("x-amz-object-lock-legal-hold") == "ON")
    ++counts_.unlocked;
  if (!md5) ++counts_.without_digest;
  co_return Result<void>();
}

}  // namespace dogfs::nodes
