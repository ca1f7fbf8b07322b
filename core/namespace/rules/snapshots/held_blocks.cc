#include "core/namespace/rules/snapshots/held_blocks.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/stale_work.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Only the block's own group knows the order of its birth and a snapshot's beginning.
SnapshotNumber snapshot_before_new_block(const Tables& tables, Slot slot) {
  const SnapshotIndex& snapshots = tables.local().snapshots();
  if (!snapshots.any() || !tables.local().owns_slot(slot)) return 0;
  return has_cluster_version(tables, kNewBlocksVersion) ? snapshots.highest : 0;
}

bool hold_for_snapshots(Tables& tables, const EntryContext& entry, BlockId id, BlockRow& block,
                        Waste waste) {
  const bool was_never_read = waste == Waste::kUnread && !block.shared;
  if (!tables.local().snapshots().any() || block.state != BlockState::kSealed || was_never_read)
    return false;
  if (block.born_after != 0 && block.born_after == snapshot_before_new_block(tables, slot_of(id)))
    return false;
  if (block.known_in) tables.erase(key::known(block.known_in, *block.digest));
  block.known_in = {};
  block.shared = true;
  block.held_since = std::max<uint64_t>({entry.order, entry.index.value, block.held_since + 1});
  tables.put(id, block);
  return true;
}

// Rechecks each block: during the leader's search, a copy may have put it into a newer snapshot.
Response apply(Tables& tables, const EntryContext& entry, const FreeHeldBlocks& operation) {
  for (const auto& [id, since] : operation.blocks) {
    auto block = tables.local().owns_slot(slot_of(id)) ? tables.block(id) : std::nullopt;
    if (!block || block->state != BlockState::kSealed) continue;
    if (is_stale(StaleWork::kHeldBlockFreed,
                 block->held_since == 0 || block->held_since != since) ||
        is_stale(StaleWork::kHeldBlockReferred, has_referrers(tables, id)))
      continue;
    block->held_since = 0;
    make_garbage(tables, entry, id, *std::move(block), Waste::kRemoved);
  }
  return Done{};
}

}  // namespace dogfs::metadata
