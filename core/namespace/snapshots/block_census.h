#pragma once
// The pure steps by which a leader counts how tree snapshots use its blocks (README.md): its
// question, each metadata group's answer, and their sum. `root` is a replica of the root group.

#include <cstdint>
#include <optional>
#include <vector>

#include "core/namespace/api/snapshots/block_users.h"
#include "core/namespace/snapshots/snapshot_source.h"
#include "core/namespace/store/row_budget.h"

namespace dogfs::metadata {

// A digest of the group's snapshots. Nothing while a snapshot is being taken or forgotten.
std::optional<uint64_t> settled_snapshots(const Tables& own, const Tables& root);
// The snapshots of exports that expect moved bytes in the block, and those of unknown origin.
std::vector<SnapshotNumber> exports_keeping(const Tables& own, const Tables& root,
                                            const BlockRow& block);

// `block` is one of SnapshotIndex::counted_blocks. Without its files, the answers only show whether
// any old row has the block.
BlockUsersQuestion ask_for_block_users(const Tables& own, BlockId block, bool with_files);
// Answers for this group's files until the budget ends. Invalid if the source then misses rows.
std::vector<BlockUsersAnswer> find_block_users(SnapshotSource& source, const Tables& root,
                                               const std::vector<BlockUsersQuestion>& questions,
                                               RowBudget budget);
// `row` is from the time of the question, and `users` joins the answers of all groups.
SnapshotUse sum_snapshot_use(BlockId block, const BlockRow& row, BlockUsersAnswer users,
                             const std::vector<SnapshotNumber>& exports);

}  // namespace dogfs::metadata
