#include "core/namespace/rules/objects/request_checks.h"

#include "core/base/digest.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/encryption/key_ring.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {
namespace {

bool names_etag(const std::vector<std::string>& list, std::string_view etag) {
  return std::ranges::any_of(list,
                             [&](const std::string& one) { return one == "*" || one == etag; });
}

bool needs_length(const ObjectConditions& conditions) {
  const auto specific = [](const std::string& etag) { return etag != "*"; };
  return conditions.length || std::ranges::any_of(conditions.match, specific) ||
         std::ranges::any_of(conditions.none_match, specific);
}

// Whether at least `count` noncurrent versions are newer than `version`. The latest does not count.
bool has_newer_noncurrent(const VersionHistory& history, const Version& version, uint32_t count) {
  auto newer = history.latest();
  for (uint32_t i = 0; i <= count; ++i) {
    if (!newer || newer->dentry.id == version.dentry.id) return false;
    newer = history.older_than(*newer);
  }
  return true;
}

bool holds_for_lifecycle(const VersionHistory& history, const ObjectConditions& conditions,
                         const Version& version) {
  if (conditions.only_version) {
    const auto latest = history.latest();
    if (!latest || latest->dentry.id != version.dentry.id || history.older_than(version))
      return false;
  }
  if (!conditions.noncurrent_since) return true;
  const auto newer = std::min<uint32_t>(conditions.newer_versions_min, limits::kListPageMax);
  return version.dentry.noncurrent_since == conditions.noncurrent_since &&
         has_newer_noncurrent(history, version, newer);
}

}  // namespace

Result<> check_no_posix_caller(const Asker* asker) {
  if (asker == nullptr) return {};
  return fail(Code::kDenied, "user {} cannot ask for objects directly; use a gateway",
              shown(asker->user));
}

uint64_t bucket_stamp(const Tables& tables, InodeId bucket) {
  uint64_t digest = tables.bucket(bucket).digest;
  if (const std::string key = bucket_key_name(tables, bucket); !key.empty())
    digest = Digest().add(digest).add(std::string_view(key)).value();
  return digest << 2 | (keeps_objects(tables) ? 3 : 1);
}

FoundBucket find_bucket(const Tables& tables, const BucketName& name) {
  const bool possible = may_be_bucket(name.name) && check_name(name.name);
  const auto found = possible ? tables.dentry(kRootDirectory, name.name) : std::nullopt;
  if (!found || found->kind != EntryKind::kDirectory) return {ObjectOutcome::kNoSuchBucket};
  const bool stale = name.stamp != 0 && name.stamp != bucket_stamp(tables, found->id);
  if (stale) return {ObjectOutcome::kStale};
  return {ObjectOutcome::kDone, found->id};
}

Result<FoundKey> find_key(const Tables& tables, const ObjectName& name) {
  TRY(names, names_of_key(name.key));
  const FoundBucket bucket = find_bucket(tables, name.bucket);
  if (!bucket.id) return FoundKey{bucket.outcome};
  return FoundKey{ObjectOutcome::kDone, place_of(tables, bucket.id, std::move(names))};
}

ObjectOutcome check_precondition(const ObjectName& name, const std::optional<Version>& version) {
  const FileVersion found = version ? version->file_version() : FileVersion();
  return !name.judged || *name.judged == found ? ObjectOutcome::kDone : ObjectOutcome::kStale;
}

ObjectOutcome check_conditions(const VersionHistory& history, const ObjectConditions& conditions,
                               const Version& version) {
  if (version.row.unsealed() && needs_length(conditions)) return ObjectOutcome::kAppending;
  const std::string etag = version.etag();
  const bool hold =
      (conditions.match.empty() || names_etag(conditions.match, etag)) &&
      !names_etag(conditions.none_match, etag) &&
      conditions.length.value_or(version.row.shown_length()) == version.row.shown_length() &&
      conditions.modified.value_or(version.row.modified).seconds() ==
          version.row.modified.seconds() &&
      holds_for_lifecycle(history, conditions, version);
  return hold ? ObjectOutcome::kDone : ObjectOutcome::kConditionFailed;
}

ObjectOutcome check_write(const Tables& tables, const KeyPlace& place, const ObjectWrite& write) {
  if (!write.name.judged && write.conditions == ObjectConditions()) return ObjectOutcome::kDone;
  const VersionHistory history(tables, place);
  const auto latest = history.latest();
  if (check_precondition(write.name, latest) != ObjectOutcome::kDone) return ObjectOutcome::kStale;
  if (latest && latest->is_current()) return check_conditions(history, write.conditions, *latest);
  const bool needs_object = !write.conditions.match.empty();
  return needs_object ? ObjectOutcome::kNoSuchKey : ObjectOutcome::kDone;
}

}  // namespace dogfs::metadata
