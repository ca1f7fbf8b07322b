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

// The writer of a version that appends began under a default retention. Those of mounts are odd.
inline constexpr uint64_t kAppendWriter = 4;
// Appenders neither claim nor close a file. Their version is finished after this pause.
inline constexpr int64_t kAppendPauseSeconds = 600;
// Whether that has locked the file, so that an appender goes on in a new version.
bool is_retained_after_pause(const Tables& tables, const EntryContext& entry, const FileRow& row);
// kAppendWriter where the directory has a default retention; otherwise 0.
uint64_t writer_of_appends(const Tables& tables, InodeId directory);

// Finishes the file, whose name is in `directory`, if it is unfinished. Writes `row`.
void finish_version(Tables& tables, const EntryContext& entry, InodeId directory, FileHandle file,
                    FileRow& row);

// kDenied: the file awaits the default retention in `directory`. `bypass` as in check_unlocked().
Result<> check_not_awaiting_retention(const Tables& tables, InodeId directory, const FileRow& row,
                                      std::string_view path, bool bypass);

// If `changes` ask for a retention, `row` first gets the one that it awaits, which they cannot
// weaken.
void begin_awaited_retention(const Tables& tables, const EntryContext& entry, InodeId directory,
                             std::span<const LabelChange> changes, FileRow& row);

// Present for an unfinished version whose writer may be gone. EndLingering finishes the version
// after the time of a claim, and so much more.
std::optional<Duration> pause_of_unclaimed_version(const Tables& tables, FileHandle file);
void finish_if_abandoned(Tables& tables, const EntryContext& entry, FileHandle file);

}  // namespace dogfs::metadata
