#pragma once
// Object lock. A file with a legal hold or a running retention cannot be removed, replaced, changed
// or moved out of its bucket, by any caller: the log entry refuses. Directories count the locked
// files below them, so a tree is checked without a walk.
//
// A retention ends when its date has passed and leaders have counted as many seconds on their
// monotonic clocks (the clock of the trash). So a wall clock that jumps ahead ends no retention.

#include <string_view>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// kDenied if the target is a locked file, or a directory with a locked file below it. `bypass`
// ignores the governance retention of a file.
Result<> check_unlocked(const Tables& tables, const EntryContext& entry,
                        const std::optional<DentryRow>& target, std::string_view path,
                        bool bypass = false);
// Fails with kDenied if the move would take a file under object lock out of its bucket.
Result<> check_may_move(const Tables& tables, const EntryContext& entry,
                        const std::optional<DentryRow>& target, std::string_view from,
                        std::string_view to);

// The attributes of a new file, in which a requested retention begins. Errors: kInvalid, kTooLarge.
Result<InodeAttributes> attributes_of_new_file(const Tables& tables, const EntryContext& entry,
                                               InodeAttributes asked, LabelBounds bounds);
// The stronger mode and the longer period of the bucket's default and of the version's promise.
DefaultRetention due_retention(const BucketSettings& bucket, const FileRow& row);
// Starts the due_retention(), unless the row already has a retention.
void add_default_retention(const Tables& tables, const EntryContext& entry,
                           const BucketSettings& bucket, FileRow& row);
// Validates new attributes of an existing file, and starts a requested retention. kDenied: the
// change would weaken the file's retention.
Result<InodeAttributes> attributes_of_changed_file(const Tables& tables, const EntryContext& entry,
                                                   const FileRow& file, InodeAttributes asked,
                                                   std::string_view path);
// Removes the lock labels: copies, and files that are made for appends, are not locked.
InodeAttributes without_lock(const Tables& tables, InodeAttributes attributes);

// A step of the cluster's time beyond this can change the result of corrected_retention_date().
inline constexpr int64_t kRedatingStepSeconds = 900;
// The new date of a running default retention, if it needs one. A retention that seems to start in
// the future is dated by the counted time that it has left. If `now` was the wrong time, it gets
// its first date back later. The counted time protects the file either way.
std::optional<int64_t> corrected_retention_date(const Tables& tables, const FileRow& row,
                                                WallTime now);
Response apply(Tables& tables, const EntryContext& entry, const RedateRetentions& operation);

// Releases a batch of expired retentions, so that their files no longer count as locked.
void release_retentions(Tables& tables, const EntryContext& entry);

}  // namespace dogfs::metadata
