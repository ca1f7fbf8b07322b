#pragma once
// Unfinished versions: current versions that their writer still changes (PosixRow::writer). Such a
// version gets its bucket's default retention when it is finished, however that happens, and cannot
// be deleted before. Below kAdmissionVersion only its writer finishes it, and these functions do
// nothing.

#include <span>
#include <string_view>
#include <vector>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// PosixRow::writer of a version that appends began under a default retention. Mounts use odd
// numbers, so they cannot collide with it.
inline constexpr uint64_t kAppendWriter = 4;
// Appending clients never close a file, so their version is finished after this long a pause.
inline constexpr int64_t kAppendPauseSeconds = 600;
// Whether such a pause has started the file's retention, so that an append needs a new version.
bool is_retained_after_pause(const Tables& tables, const EntryContext& entry, const FileRow& row);
// kAppendWriter where the directory has a default retention; otherwise 0.
uint64_t writer_of_appends(const Tables& tables, InodeId directory);

// Finishes the file, whose name is in `directory`, if it is unfinished. Writes `row`.
void finish_version(Tables& tables, const EntryContext& entry, InodeId directory, FileHandle file,
                    FileRow& row);

// kDenied: the file awaits the default retention in `directory`. `bypass` as in check_unlocked().
Result<> check_not_awaiting_retention(const Tables& tables, InodeId directory, const FileRow& row,
                                      std::string_view path, bool bypass);

// If `changes` set a retention, `row` first gets the bucket's pending default retention, so that
// the changes cannot weaken that default.
void begin_awaited_retention(const Tables& tables, const EntryContext& entry, InodeId directory,
                             std::span<const LabelChange> changes, FileRow& row);

// For an unfinished version whose writer may be gone: how long EndLingering waits, beyond the lease
// of an open file, before it finishes the version. Nothing for other files.
std::optional<Duration> pause_of_unclaimed_version(const Tables& tables, FileHandle file);
void finish_if_abandoned(Tables& tables, const EntryContext& entry, FileHandle file);

}  // namespace dogfs::metadata
