#include "nodes/gateway/import/version_import.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "core/base/outcome.h"
#include "core/env/await_both.h"
#include "core/http/date.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/events/follow_labels.h"
#include "nodes/gateway/import/budget_share.h"
#include "nodes/gateway/import/remote_object.h"
#include "nodes/gateway/objects/import_record.h"
#include "nodes/gateway/objects/object_file_source.h"

namespace dogfs::nodes {
namespace {

using metadata::LabelKind;
using metadata::Versioning;

// The fields of a version's ImportRecord.
constexpr size_t kHeadersField = 0;
constexpr size_t kTagsField = 1;
constexpr size_t kHoldField = 2;
constexpr size_t kRetentionField = 3;
constexpr auto kVersionFieldNames =
    std::to_array<std::string_view>({"headers", "tags", "legal hold", "retention"});
constexpr size_t kProvenTimeField = 4;

// A version that is stored with this retention is not locked, and gets no default retention.
constexpr metadata::RetentionRequest kEndedRetention{
    .mode = metadata::RetentionMode::kGovernance, .until = 1, .asked_at = 1};

// A copy holds a few ranges and its put's buffers in memory.
constexpr uint64_t kCopyMemoryBytesMax = 6 * kRemoteRangeBytes;
constexpr uint64_t kUncountedCopyBytesMax = limits::kMiB;

uint64_t memory_for_copy(uint64_t object_bytes) {
  return object_bytes <= kUncountedCopyBytesMax ? 0 : std::min(object_bytes, kCopyMemoryBytesMax);
}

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
  if (!seconds || *seconds < 0 || *seconds >= INT64_MAX / kNanoseconds) return std::nullopt;
  return WallTime{*seconds * kNanoseconds};
}

bool is_label_of_field(const metadata::Label& label, size_t field) {
  if (field == kTagsField) return label.kind == LabelKind::kTag;
  if (field == kHoldField) return is_lock_label(label) && label.name == metadata::kLegalHoldLabel;
  return label.kind == LabelKind::kHeader && !describes_content(label) &&
         !label.name.starts_with(s3::kEncryptionHeader);
}

std::string value_of_field(const Labels& labels, size_t field) {
  if (field == kRetentionField) {
    auto retention = retention_request_of(labels);
    if (const auto stored = retention_of(labels)) retention = {{stored->mode, stored->until}};
    if (!retention) return {};
    return fmt::format("{} {}", retention_mode_name(retention->mode), retention->until);
  }
  std::string out;
  for (const metadata::Label& label : labels)
    if (is_label_of_field(label, field))
      out += fmt::format("{}={}&", http::percent_encode(label.name),
                         http::percent_encode(label.value));
  return out;
}

// A retention that has ended is copied too, so that the version gets no default retention here.
Result<void> add_remote_locks(ImportRun& run, const http::Headers& headers, Labels& labels) {
  const std::string hold(headers.get("x-amz-object-lock-legal-hold"));
  const std::string_view mode = headers.get("x-amz-object-lock-mode");
  if (!run.bucket->has_lock()) {
    if (!mode.empty() || hold == "ON") ++run.counts.unlocked;
    return {};
  }
  if (hold == "ON" || hold == "OFF")
    set_label(labels, LabelKind::kXattr, metadata::kLegalHoldLabel, hold);
  if (mode.empty()) return {};
  std::string date(headers.get("x-amz-object-lock-retain-until-date"));
  if (date.ends_with("+00:00")) date = date.substr(0, date.rfind('+')) + 'Z';
  const metadata::RetentionRequest retention{.mode = metadata::parse_retention_mode(mode),
                                             .until = http::parse_iso_date(date).value_or(0),
                                             .asked_at = run.env.wall_now().seconds()};
  if (retention.mode == metadata::RetentionMode::kNone || retention.until <= 0)
    return fail(Code::kInvalid, "its retention {:?} until {:?} cannot be read", mode, date);
  set_label(labels, LabelKind::kXattr, metadata::kRetainLabel, retention.label().value);
  return {};
}

// A follower that knows of no versions asks without an id. If the primary has made its first
// version meanwhile, the answer is about that version, and not about the listed object.
Result<void> check_answered_version(const ImportRun& run, std::string_view version) {
  if (!run.follows() || run.with_versions || run.request.latest_only || version.empty() ||
      version == metadata::kNullVersion)
    return {};
  return fail(Code::kUnavailable, "the primary has begun to keep versions");
}

// A store hides the count of tags from a key that may not read them. With `had_tags` they are
// therefore read in any case, which fails for such a key.
Task<Result<Labels>> read_remote_labels(ImportRun& run, s3::ListedObject there,
                                        http::Headers headers, bool had_tags) {
  CO_TRY_VOID(check_answered_version(run, headers.get("x-amz-version-id")));
  CO_TRY(labels, from_s3(labels_of(headers)));
  if (had_tags || headers.has("x-amz-tagging-count")) {
    CO_TRY(read, co_await run.remote.tags(run.as_listed(there)));
    CO_TRY_VOID(check_answered_version(run, read.version));
    for (const s3::Tag& tag : read.tags) set_label(labels, LabelKind::kTag, tag.name, tag.value);
  }
  CO_TRY_VOID(add_remote_locks(run, headers, labels));
  co_return labels;
}

ImportRecord record_of_labels(const Labels& labels, size_t fields = kVersionFieldNames.size()) {
  ImportRecord record;
  for (size_t field = 0; field < fields; ++field)
    record.set_copied(field, value_of_field(labels, field));
  return record;
}

// A follower may enable versioning while a key is compared. A change that names no version would
// then make a version or a delete marker that the primary lacks.
Task<s3::Result<>> admit_for_run(ImportRun& run, ObjectRequest& request) {
  CO_TRY_VOID(run.link.check_turn(*request.bucket));
  if (!run.follows() || run.with_versions || request.bucket->versioning == run.bucket->versioning)
    co_return s3::Result<>();
  co_return s3::refuse(s3::ErrorCode::kPreconditionFailed,
                       "the versioning of the bucket here has changed meanwhile");
}

ObjectRequest request_for_key(ImportRun& run, std::string key) {
  return {.bucket_name = run.request.to,
          .key = std::move(key),
          .admit = [&run](ObjectRequest& request) { return admit_for_run(run, request); }};
}

Task<s3::Result<>> require_file_version(ImportRun& run, ObjectRequest& request,
                                        metadata::FileVersion expected) {
  CO_TRY_VOID(co_await admit_for_run(run, request));
  CO_TRY(found, co_await run.objects.look(request));
  if (found && found->file_version() == expected) co_return s3::Result<>();
  co_return s3::refuse(s3::ErrorCode::kPreconditionFailed, "the object here has changed meanwhile");
}

ObjectRequest request_if_unchanged(ImportRun& run, const metadata::ObjectVersion& here) {
  return {.bucket_name = run.request.to,
          .key = here.key,
          .version = run.with_versions ? here.version : "",
          .admit = [&run, expected = here.file_version()](ObjectRequest& request) {
            return require_file_version(run, request, expected);
          }};
}

Task<Result<void>> relabel_version(ImportRun& run, metadata::ObjectVersion here,
                                   LabelChanges changes) {
  ObjectRequest request = request_if_unchanged(run, here);
  CO_TRY_VOID(from_s3(co_await run.objects.change(request, [&changes] { return changes; })));
  co_return Result<void>();
}

// Refuses to overwrite a newer object with the version id "null", which would be lost for good.
// Returns preconditions that make the put fail if that object changes meanwhile.
Task<Result<metadata::ObjectConditions>> protect_newer(ImportRun& run, s3::ListedObject there) {
  const Versioning versioning = run.bucket->versioning;
  const bool replaces = there.version.empty() ? versioning != Versioning::kEnabled
                                              : there.version == metadata::kNullVersion;
  metadata::ObjectConditions conditions;
  if (!replaces) co_return conditions;
  CO_TRY(here, co_await find_version_here(run, there.key, std::string(metadata::kNullVersion)));
  if (here && is_newer_here(run, there, *here))
    co_return fail(Code::kExists, "the object here is newer; remove it to import the older object");
  if (here && here->latest && !here->delete_marker) conditions.match = {here->etag};
  if (!here && versioning == Versioning::kNever) conditions.none_match = {"*"};
  co_return conditions;
}

void add_import_labels(const ImportRun& run, const s3::ListedObject& there, WallTime modified,
                       Labels& labels) {
  metadata::ObjectVersion version;
  version.key = there.key;
  version.etag = there.tag;
  version.modified = modified;
  ImportRecord record = record_of_labels(labels);
  record.set_origin(origin_of_version(run.source, version));
  set_label(labels, LabelKind::kXattr, kImportRecordLabel, record.text());
  set_label(labels, LabelKind::kXattr, kImportedLabel, there.tag);
  if (!there.tag.empty()) set_label(labels, LabelKind::kHeader, metadata::kEtagLabel, there.tag);
}

bool gets_default_retention(const Bucket& bucket, const Labels& labels) {
  return !retention_request_of(labels) &&
         bucket.label(metadata::kLockConfigurationLabel).contains("DefaultRetention");
}

// The record lists kEndedRetention as copied, so after an interruption the next run removes it.
Task<Result<void>> remove_ended_retention(ImportRun& run, s3::ListedObject there) {
  CO_TRY(here, co_await find_version_here(run, there.key, there.version));
  const auto retention = here ? retention_of(here->labels) : std::nullopt;
  if (!retention || retention->until != kEndedRetention.until) co_return Result<void>();
  ImportRecord record = ImportRecord::of(here->labels);
  record.set_copied(kRetentionField, "");
  const metadata::Label none = metadata::RetentionRequest().label();
  LabelChanges changes;
  changes.labels.push_back({none.kind, none.name, none.value});
  changes.labels.push_back({LabelKind::kXattr, std::string(kImportRecordLabel), record.text()});
  co_return co_await relabel_version(run, *here, std::move(changes));
}

// The first error ends the reading of ACLs, since other versions would probably meet it too.
Task<> report_uncopied_acl(ImportRun& run, s3::ListedObject there) {
  if (!run.reads_acls) co_return;
  const auto grants = co_await run.remote.has_grants(run.as_listed(there));
  if (grants.value_or(false))
    run.add_difference(name_of_version(there.key, there.version),
                       "an import does not copy its ACL");
  if (grants || grants.error().is(Code::kNotFound)) co_return;
  if (std::exchange(run.reads_acls, false) && !grants.error().is(Code::kUnsupported))
    run.add_difference("the ACLs of objects were not all read", grants.error().message);
}

// A follower encrypts what the primary has encrypted: with the key of the same name, or else as the
// bucket here says, or else with the default key. A cluster without keys cannot.
Task<Result<s3::Encryption>> encryption_for_copy(ImportRun& run, http::Headers headers) {
  if (!run.follows() || !headers.has(s3::kEncryptionHeader)) co_return s3::Encryption();
  std::vector<s3::Encryption> choices;
  if (const auto same = s3::read_encryption(headers); same && !s3::ring_key_name(*same).empty())
    choices.push_back(*same);
  if (run.bucket->info.encryption_key.empty()) choices.push_back({s3::EncryptionKind::kS3});
  for (const s3::Encryption& choice : choices) {
    const auto usable = from_s3(co_await run.objects.check_ring_key(s3::ring_key_name(choice)));
    if (usable) co_return choice;
    if (is_transient(usable.error())) co_return fail(usable.error());
  }
  co_return s3::Encryption();
}

// A busy key without versions may change between each listing and its read. A follower then takes
// the object that it finds, if that comes in one answer.
Task<Result<S3Answer>> read_first_range(ImportRun& run, s3::ListedObject* there) {
  auto first = co_await run.remote.read(run.as_listed(*there), {0, kRemoteRangeBytes});
  if (first || !first.error().is(Code::kPrecondition) || !run.follows() || run.with_versions ||
      there->size > kUncountedCopyBytesMax)
    co_return first;
  CO_TRY(current, co_await run.remote.read_current(there->key));
  *there = std::move(current.first);
  co_return std::move(current.second);
}

// The default retention applies if the other bucket lacks object lock or hides its retentions.
Task<Result<void>> import_object(ImportRun& run, s3::ListedObject there,
                                 metadata::ObjectConditions conditions) {
  BudgetShare memory;
  co_await memory.take(run.request.memory, memory_for_copy(there.size));
  CO_TRY(first, co_await read_first_range(run, &there));
  const http::Headers& headers = first.headers;
  CO_TRY(labels, co_await read_remote_labels(run, there, headers, false));
  CO_TRY(checksum, co_await run.remote.checksum(run.as_listed(there), headers));
  ObjectBody::Expected expected{.length = there.size, .md5 = md5_of(there, headers)};
  if (checksum && checksum->second.contains('-')) {
    set_checksum(labels, *checksum);  // a checksum of parts, whose sizes are not known
  } else if (checksum) {
    expected.checksum = checksum->first;
    expected.checksum_value = checksum->second;
  }
  auto seconds = http::parse_iso_date(there.modified);
  if (!seconds) seconds = http::parse_http_date(headers.get("last-modified"));
  const WallTime modified = wall_time_of(seconds).value_or(run.env.wall_now());
  bool avoids_default = false;
  if (gets_default_retention(*run.bucket, labels)) {
    const auto retained = co_await run.remote.has_retention(run.as_listed(there));
    if (!retained && (retained.error().is(Code::kUnavailable) || run.remote.fatal_error()))
      co_return fail(retained.error());
    avoids_default = !retained.value_or(true);
  }
  if (avoids_default)
    set_label(labels, LabelKind::kXattr, metadata::kRetainLabel, kEndedRetention.label().value);
  add_import_labels(run, there, modified, labels);
  NewObject made{.labels = labels, .conditions = std::move(conditions), .version = there.version};
  made.transfer.size = there.size;
  made.transfer.modified = modified;
  CO_TRY(encryption, co_await encryption_for_copy(run, headers));
  const s3::ListedObject listed = run.as_listed(there);
  RemoteObject source(run.env, run.remote, listed, std::move(first.body));
  ObjectBody body(run.env, source, expected);
  ObjectRequest request = request_for_key(run, there.key);
  request.encryption = std::move(encryption);
  const auto put = co_await with_background(run.env, source.fetch_ranges(),
                                            run.objects.put(request, body, std::move(made)));
  if (!put && put.error().code == s3::ErrorCode::kBadDigest)
    co_return fail(Code::kCorrupt, "its bytes do not have the {} that the other store lists",
                   expected.md5 && body.md5() != there.tag ? "MD5 " + there.tag : "checksum");
  if (!put) co_return fail(from_s3(put.error()));
  if (!expected.md5 && !expected.checksum) ++run.counts.without_digest;
  if (headers.has(s3::kEncryptionHeader) && put->encryption.kind == s3::EncryptionKind::kNone) {
    ++run.counts.unencrypted;
    if (run.follows())
      run.add_difference("encrypted objects",
                         "they are stored unencrypted, since this cluster has no key for them");
  }
  if (avoids_default) CO_TRY_VOID(co_await remove_ended_retention(run, there));
  if (gets_default_retention(*request.bucket, labels))
    run.add_difference(name_of_version(there.key, there.version),
                       "it has got the default retention of the bucket here");
  co_return Result<void>();
}

// Only a retention that the import has brought may be weakened.
void add_field_changes(const metadata::ObjectVersion& here, const Labels& there, size_t field,
                       ChangedSide side, LabelChanges& changes) {
  if (field == kRetentionField) {
    auto retention = retention_request_of(there).value_or(metadata::RetentionRequest());
    retention.bypass = side == ChangedSide::kThere;
    const metadata::Label label = retention.label();
    changes.labels.push_back({label.kind, label.name, label.value});
    return;
  }
  for (const metadata::Label& label : here.labels)
    if (is_label_of_field(label, field) && !find_label(there, label.kind, label.name))
      changes.labels.push_back({label.kind, label.name, std::nullopt});
  for (const metadata::Label& label : there)
    if (is_label_of_field(label, field))
      changes.labels.push_back({label.kind, label.name, label.value});
}

// Whether a value that both stores have changed follows the other store. After a failover, a
// follower's record is older than the changes that this side made as primary. No lock is lifted.
bool wins_conflict(const ImportRun& run, const Labels& there, size_t field) {
  if (field == kRetentionField) return !value_of_field(there, field).empty();
  return run.follows() && (field != kHoldField || has_legal_hold(there));
}

// A gateway shows a default type for an object without a type, which is no change.
void erase_unstored_content_type(const Labels& here, Labels& there) {
  http::Headers shown;
  add_headers(here, shown);
  if (!find_label(here, LabelKind::kHeader, "content-type") &&
      find_label(there, LabelKind::kHeader, "content-type") == shown.get("content-type"))
    erase_label(there, LabelKind::kHeader, "content-type");
}

// A store hides locks from a key that may not read them, so a missing header lifts no lock.
Task<Result<bool>> is_lock_hidden(ImportRun& run, s3::ListedObject there, size_t field) {
  if (field == kRetentionField)
    co_return co_await run.remote.has_retention(run.as_listed(std::move(there)));
  co_return field == kHoldField;
}

}  // namespace

Task<Result<std::optional<metadata::ObjectVersion>>> find_version_here(ImportRun& run,
                                                                       std::string key,
                                                                       std::string id) {
  ObjectRequest request{
      .bucket_name = run.request.to, .key = std::move(key), .version = std::move(id)};
  auto found = co_await run.objects.find(request);
  if (found) co_return std::optional(*std::move(found));
  const s3::ErrorCode code = found.error().code;
  if (code == s3::ErrorCode::kNoSuchKey || code == s3::ErrorCode::kNoSuchVersion)
    co_return std::optional<metadata::ObjectVersion>();
  co_return fail(from_s3(found.error()));
}

bool is_newer_here(const ImportRun& run, const s3::ListedObject& there,
                   const metadata::ObjectVersion& here) {
  if (run.last_write && run.last_write->here == here.file_version()) return run.last_write->is_here;
  if (here.delete_marker || has_imported_bytes(here)) return false;
  const int64_t lead = here.modified.seconds() - http::parse_iso_date(there.modified).value_or(0);
  return lead > 0 || (lead == 0 && (!run.follows() || run.keeps_all()));
}

Task<Result<bool>> compare_common_bytes(ImportRun& run, s3::ListedObject there,
                                        metadata::ObjectVersion here) {
  const uint64_t length = std::min(there.size, here.length);
  BudgetShare memory;
  co_await memory.take(run.request.memory, memory_for_copy(length));
  ObjectFileSource file(run.link.client, here.file, 0, length);
  for (uint64_t offset = 0; offset < length;) {
    CO_TRY(own, co_await file.read(kRemoteRangeBytes));
    for (std::string_view rest = own.text(); !rest.empty();) {
      CO_TRY(answer, co_await run.remote.read(run.as_listed(there), {offset, rest.size()}));
      const std::string_view other = std::string_view(answer.body).substr(0, rest.size());
      if (!rest.starts_with(other)) co_return false;
      rest.remove_prefix(other.size());
      offset += other.size();
    }
  }
  co_return true;
}

Task<Result<void>> note_proven_bytes(ImportRun& run, s3::ListedObject there,
                                     metadata::ObjectVersion here) {
  ImportRecord record = ImportRecord::of(here.labels);
  record.set_copied(kProvenTimeField, there.tag + there.modified);
  LabelChanges changes;
  changes.labels.push_back({LabelKind::kXattr, std::string(kImportRecordLabel), record.text()});
  co_return co_await relabel_version(run, std::move(here), std::move(changes));
}

bool has_proven_bytes(const ImportRun& run, const s3::ListedObject& there,
                      const metadata::ObjectVersion& here) {
  return was_imported_from(run.source, here) &&
         ImportRecord::of(here.labels).has_copied(kProvenTimeField, there.tag + there.modified);
}

Task<Result<void>> import_version(ImportRun& run, s3::ListedObject there) {
  CO_TRY(conditions, co_await protect_newer(run, there));
  if (there.marker) {
    const WallTime time =
        wall_time_of(http::parse_iso_date(there.modified)).value_or(run.env.wall_now());
    ObjectRequest request = request_for_key(run, there.key);
    ObjectDeletion marker{.conditions = std::move(conditions),
                          .marker = there.version,
                          .modified = time_of_imported_marker(run.source, there.key, time)};
    CO_TRY_VOID(from_s3(co_await run.objects.remove(request, std::move(marker))));
  } else {
    CO_TRY_VOID(co_await import_object(run, there, std::move(conditions)));
    co_await report_uncopied_acl(run, there);
  }
  ++run.counts.objects;
  run.counts.bytes += there.size;
  co_return Result<void>();
}

// One log entry replaces the current version, so that a cut loses nothing.
Task<Result<void>> replace_imported_version(ImportRun& run, s3::ListedObject there) {
  CO_TRY(here, co_await find_version_here(run, there.key, there.version));
  if (here && !was_imported_from(run.source, *here))
    co_return fail(Code::kPrecondition, "the object here has changed meanwhile");
  if (!here || !here->latest || here->delete_marker || there.marker ||
      run.bucket->info.cluster_version < metadata::kFollowersVersion) {
    if (!there.marker) CO_TRY_VOID(co_await run.remote.headers(run.as_listed(there)));
    if (here) CO_TRY_VOID(co_await remove_imported_version(run, *here));
    co_return co_await import_version(run, std::move(there));
  }
  CO_TRY_VOID(co_await import_object(run, there, {.match = {here->etag}}));
  ++run.counts.objects;
  run.counts.bytes += there.size;
  co_return Result<void>();
}

Task<Result<void>> adopt_version(ImportRun& run, metadata::ObjectVersion here) {
  ImportRecord record = record_of_labels(here.labels, kHoldField);
  record.set_origin(origin_of_version(run.source, here));
  LabelChanges changes;
  changes.labels.push_back({LabelKind::kXattr, std::string(kImportRecordLabel), record.text()});
  changes.labels.push_back({LabelKind::kXattr, std::string(kImportedLabel), here.etag});
  co_return co_await relabel_version(run, std::move(here), std::move(changes));
}

// A lock protects the headers, so they change in a second step after the lock was lifted.
Task<Result<void>> update_imported_version(ImportRun& run, s3::ListedObject there,
                                           metadata::ObjectVersion here) {
  CO_TRY(headers, co_await run.remote.headers(run.as_listed(there)));
  CO_TRY(labels, co_await read_remote_labels(run, there, headers, !tags_of(here.labels).empty()));
  erase_unstored_content_type(here.labels, labels);
  const ImportRecord stored = ImportRecord::of(here.labels);
  // Imports of earlier releases copied headers and tags, and kept no record.
  ImportRecord record = stored.has_origin() ? stored : record_of_labels(here.labels, kHoldField);
  if (!has_imported_bytes(here)) record = record_of_labels(labels);
  LabelChanges changes;
  bool has_locked_headers = false;
  for (size_t field = 0; field < kVersionFieldNames.size(); ++field) {
    const ComparedValues values{value_of_field(here.labels, field), value_of_field(labels, field)};
    const ChangedSide side = record.changed_side(field, values);
    bool follows = side == ChangedSide::kThere ||
                   (side == ChangedSide::kBoth && wins_conflict(run, labels, field));
    if (follows && field == kHeadersField && counts_as_locked(here.labels)) {
      has_locked_headers = true;
      continue;
    }
    if (follows && values.there.empty()) {
      CO_TRY(hidden, co_await is_lock_hidden(run, there, field));
      follows = !hidden;
    }
    if (follows) add_field_changes(here, labels, field, side, changes);
    if (follows || side == ChangedSide::kNeither)
      record.set_copied(field, values.there);
    else
      run.add_difference(name_of_version(here.key, here.version),
                         fmt::format("it keeps its own {}", kVersionFieldNames[field]));
  }
  uint64_t& count = changes.labels.empty() ? run.counts.left_alone : run.counts.updated;
  record.set_origin(origin_of_version(run.source, here));
  if (has_imported_bytes(here) && record != stored)
    changes.labels.push_back({LabelKind::kXattr, std::string(kImportRecordLabel), record.text()});
  if (!changes.labels.empty()) CO_TRY_VOID(co_await relabel_version(run, here, changes));
  if (has_locked_headers) {
    CO_TRY(now, co_await find_version_here(run, here.key, there.version));
    if (now && now->file == here.file && !counts_as_locked(now->labels))
      co_return co_await update_imported_version(run, std::move(there), *std::move(now));
    run.add_difference(name_of_version(here.key, here.version), "its lock protects its headers");
  }
  co_await report_uncopied_acl(run, there);
  ++count;
  co_return Result<void>();
}

Task<Result<void>> hide_imported_version(ImportRun& run, metadata::ObjectVersion here) {
  ObjectRequest request = request_if_unchanged(run, here);
  request.version.clear();
  ObjectDeletion marker{
      .marker = fmt::format("hidden-{:016x}", run.env.random().next()),
      .modified = time_of_imported_marker(run.source, here.key, run.env.wall_now())};
  CO_TRY_VOID(from_s3(co_await run.objects.remove(request, std::move(marker))));
  co_return Result<void>();
}

Task<Result<void>> remove_imported_version(ImportRun& run, metadata::ObjectVersion here) {
  ImportRecord record = ImportRecord::of(here.labels);
  const auto is_imported = [&](size_t field) {
    return record.has_copied(field, value_of_field(here.labels, field));
  };
  if (run.with_versions && has_legal_hold(here.labels) && is_imported(kHoldField)) {
    record.set_copied(kHoldField, "");
    LabelChanges lifted;
    lifted.labels.push_back({LabelKind::kXattr, std::string(metadata::kLegalHoldLabel), {}});
    lifted.labels.push_back({LabelKind::kXattr, std::string(kImportRecordLabel), record.text()});
    CO_TRY_VOID(co_await relabel_version(run, here, std::move(lifted)));
    ++here.changes;
  }
  ObjectRequest request = request_if_unchanged(run, here);
  ObjectDeletion how{.bypass_governance = is_imported(kRetentionField)};
  CO_TRY_VOID(from_s3(co_await run.objects.remove(request, std::move(how))));
  co_return Result<void>();
}

}  // namespace dogfs::nodes
