#pragma once
// The references of tree snapshots to blocks, from cluster version 19 on
// (../../snapshots/README.md): the old rows that a move redirects, the blocks that exports still
// need afterwards, and the leader's counts.

#include <set>

#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class Tables;

// Whether there are snapshots, and they follow their bytes to other blocks.
bool redirects_snapshots(const Tables& tables);
// The numbers of the file's old rows that refer to the block. Empty for a file of another group.
std::set<SnapshotNumber> old_rows_in_block(const Tables& tables, FileHandle file, BlockId block);
// Call it when bytes of the file leave the block: those of the old row `number`, or with UINT64_MAX
// those of the present row. The block then stays for the exports that have the row.
void keep_moved_block_for_exports(Tables& tables, BlockId block, FileHandle file,
                                  SnapshotNumber number);
// Whether a snapshot shares the file's present row, and has it in a directory with a stronger
// storage policy than `policy`.
bool is_stronger_in_snapshot(const Tables& tables, FileHandle file,
                             const placement::Policy& policy);
// The block's row with the leader's count and verdict.
BlockRow with_snapshot_use(BlockRow block, const SnapshotUse& use);

Response apply(Tables& tables, const EntryContext& entry, const RecordSnapshotUse& operation);
Result<OldReferrers> list_old_referrers(const Tables& tables, const Asker* asker,
                                        const OldReferrersQuery& query);
Result<SnapshotSpace> list_snapshot_space(const Tables& tables, const Asker* asker,
                                          const SnapshotSpaceQuery& query);

}  // namespace dogfs::metadata
