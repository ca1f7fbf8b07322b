#pragma once
// Unfinished versions: current versions that their writer still changes (PosixRow::writer). Such a
// version is promised its bucket's default retention with each write. The period starts when the
// version is finished, however that happens, and it cannot be deleted before. Below
// kAdmissionVersion only its writer finishes it, and these functions do nothing.

#include <span>
#include <string_view>
#include <vector>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The writer id (PosixRow::writer) of a version that appends created in a bucket with a default
// retention. Mounts use odd ids, so they cannot collide with it.
inline constexpr uint64_t kAppendWriter = 4;
// Appending clients never close a file, so their version is finished after this long a pause.
inline constexpr int64_t kAppendPauseSeconds = 600;
// Whether a long pause in appends has started the file's retention; an append then needs a version.
bool is_retained_after_pause(const Tables& tables, const EntryContext& entry, const FileRow& row);
// The writer id for appended files: kAppendWriter under a default retention, otherwise 0.
uint64_t writer_of_appends(const Tables& tables, InodeId directory);

// Records the bucket's default retention in an unfinished version. A promise only grows.
void promise_retention(const Tables& tables, InodeId directory, FileRow& row);

// Whether the time of modification belongs to a protected version, and `modified` would change it.
// `writer` may still date its own unfinished version.
bool changes_protected_date(const Tables& tables, const FileRow& row,
                            std::optional<WallTime> modified, uint64_t writer);

// Closes a version that its writer left open, which starts the default retention. Writes `row`.
void finish_version(Tables& tables, const EntryContext& entry, InodeId directory, FileHandle file,
                    FileRow& row);

// kDenied if the file is still open and due for a default retention. `bypass` ignores governance.
Result<> check_not_awaiting_retention(const Tables& tables, InodeId directory, const FileRow& row,
                                      std::string_view path, bool bypass);

// If `changes` set a retention, `row` first gets the bucket's pending default retention, so that
// the changes cannot weaken that default.
void begin_awaited_retention(const Tables& tables, const EntryContext& entry, InodeId directory,
                             std::span<const LabelChange> changes, FileRow& row);

// How long after its writer's lease has ended an open version is finished automatically. Returns
// nothing unless the file is such a version, and its writer may be gone.
std::optional<Duration> pause_of_unclaimed_version(const Tables& tables, FileHandle file);
void finish_if_abandoned(Tables& tables, const EntryContext& entry, FileHandle file);

}  // namespace dogfs::metadata
