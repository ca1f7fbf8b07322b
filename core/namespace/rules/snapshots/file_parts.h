#pragma once
// A copy out of a tree snapshot. A query at the snapshot gives the file in parts, and a log entry
// for each part shares its blocks with an upload. The entry of the last part links the file.
//
// The entries read no row of the snapshot, so they need no lock on the snapshot. They check each
// block instead: a block that is not garbage still has its bytes. Extent-tree rows are copied,
// never shared.

#include <vector>

#include "core/namespace/api/queries.h"
#include "core/namespace/rules/entry_context.h"

namespace dogfs::metadata {

class Tables;

// The next part of a file in a snapshot. kNotFound, or kPrecondition for a directory.
QueryResponse answer_query(const Tables& view, const SnapshotFileQuery& query);
Response apply(Tables& tables, const EntryContext& entry, const CopyFromSnapshot& operation);

// The blocks that the entry will read, for a transaction to lock in one round.
std::vector<BlockId> blocks_of_part(const SnapshotFilePart& part);

}  // namespace dogfs::metadata
