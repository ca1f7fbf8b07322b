#include "core/namespace/rules/objects/unfinished_versions.h"

#include <algorithm>
#include <cstdlib>

#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/events/key_events.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {
namespace {

// A version changed within this time has a live writer, even without a lease: a file that is
// reopened often, and only briefly, never gets a lease.
constexpr int64_t kLiveWriterSeconds = 15;

bool lacks_claim_of_writer(const FileRow& row) {
  return row.posix.writer == kAppendWriter ? !row.unsealed() : row.posix.claims == 0;
}

bool appends_have_paused(const EntryContext& entry, const FileRow& row) {
  return std::abs(entry.wall.seconds() - row.modified.seconds()) >= kAppendPauseSeconds;
}

}  // namespace

bool is_retained_after_pause(const Tables& tables, const EntryContext& entry, const FileRow& row) {
  return has_admission(tables) && retention_of(row.attributes.labels) &&
         appends_have_paused(entry, row);
}

uint64_t writer_of_appends(const Tables& tables, InodeId directory) {
  const bool retains =
      has_admission(tables) && bucket_above(tables, directory).retention != RetentionMode::kNone;
  return retains ? kAppendWriter : 0;
}

void promise_retention(const Tables& tables, InodeId directory, FileRow& row) {
  if (!fixes_protection(tables) || row.posix.writer == 0 || retention_of(row.attributes.labels))
    return;
  row.posix.default_retention = due_retention(bucket_above(tables, directory), row);
}

bool changes_protected_date(const Tables& tables, const FileRow& row,
                            std::optional<WallTime> modified, uint64_t writer) {
  if (!fixes_protection(tables) || modified.value_or(row.modified) == row.modified) return false;
  const bool is_promised = row.posix.default_retention.is_promised() && row.posix.writer != writer;
  return is_promised || counts_as_locked(row.attributes.labels);
}

void finish_version(Tables& tables, const EntryContext& entry, InodeId directory, FileHandle file,
                    FileRow& row) {
  if (!has_admission(tables) || row.posix.writer == 0) return;
  add_default_retention(tables, entry, bucket_above(tables, directory), row);
  row.posix.writer = 0;
  tables.resize(directory, file, row);
}

Result<> check_not_awaiting_retention(const Tables& tables, InodeId directory, const FileRow& row,
                                      std::string_view path, bool bypass) {
  if (!has_admission(tables) || row.posix.writer == 0 || retention_of(row.attributes.labels))
    return {};
  const RetentionMode mode = due_retention(bucket_above(tables, directory), row).mode;
  if (mode == RetentionMode::kNone || (bypass && mode == RetentionMode::kGovernance)) return {};
  return fail(Code::kDenied,
              "{} is locked: its {} retention begins when it is closed, replaced or removed",
              shown(path), retention_mode_name(mode));
}

void begin_awaited_retention(const Tables& tables, const EntryContext& entry, InodeId directory,
                             std::span<const LabelChange> changes, FileRow& row) {
  if (has_admission(tables) && row.posix.writer != 0 &&
      std::ranges::count(changes, kRetainLabel, &LabelChange::name) > 0)
    add_default_retention(tables, entry, bucket_above(tables, directory), row);
}

std::optional<Duration> pause_of_unclaimed_version(const Tables& tables, FileHandle file) {
  if (!has_admission(tables) || !tables.local().usage().unfinished().contains(file))
    return std::nullopt;
  const FileRow row = *tables.file(file);
  if (!lacks_claim_of_writer(row)) return std::nullopt;
  return std::chrono::seconds(row.posix.writer == kAppendWriter ? kAppendPauseSeconds : 0);
}

void finish_if_abandoned(Tables& tables, const EntryContext& entry, FileHandle file) {
  const auto named = tables.local().usage().unfinished().find(file);
  if (!has_admission(tables) || named == tables.local().usage().unfinished().end()) return;
  auto row = tables.file(file);
  if (!row || !lacks_claim_of_writer(*row)) return;
  const WallTime changed = row->posix.changed.value_or(row->modified);
  if (row->posix.writer == kAppendWriter
          ? appends_have_paused(entry, *row)
          : std::abs(entry.wall.seconds() - changed.seconds()) >= kLiveWriterSeconds) {
    KeyEvents::written(tables, entry, named->second, file, *row);
    finish_version(tables, entry, named->second, file, *row);
  }
}

}  // namespace dogfs::metadata
