#pragma once
// The log entries that begin, create, delete and forget tree snapshots, and that drop old rows
// (../../snapshots/README.md). Each uses only rows of its own group, and waits for no lock.

#include <string_view>

#include "core/namespace/api/queries.h"
#include "core/namespace/rules/entry_context.h"

namespace dogfs::metadata {

class Tables;

// `root` is the root group. Snapshot numbers grow with the incarnation, so a recovery repeats none.
SnapshotNumber next_snapshot_number(const Tables& root);
// Whether the snapshot was deleted or abandoned. A lagging replica returns false.
bool is_snapshot_gone(const Tables& root, SnapshotNumber number);
Error no_such_snapshot(SnapshotNumber number);
// The snapshot's record, or no_such_snapshot().
Result<TreeSnapshot> complete_snapshot(const Tables& root, SnapshotNumber number);
// kDenied for a user.
Result<> check_manages_snapshots(const EntryContext& entry);

// Makes those checks for a new snapshot that need no access to its directory tree.
Result<> check_new_snapshot(const Tables& root, const CreateTreeSnapshot& wanted);
// The directory at the path. kNotFound, or kPrecondition for a file.
Result<InodeId> directory_to_snapshot(const Tables& tables, std::string_view path);

Response apply(Tables& tables, const EntryContext& entry, const CreateTreeSnapshot& operation);
Response apply(Tables& tables, const EntryContext& entry, const DeleteTreeSnapshot& operation);
Response apply(Tables& tables, const EntryContext& entry, const StepTreeSnapshots& operation);
QueryResponse answer_query(const Tables& tables, const TreeSnapshotsQuery& query);

}  // namespace dogfs::metadata
