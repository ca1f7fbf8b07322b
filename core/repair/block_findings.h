#pragma once
// BlockFindings: the blocks that are degraded or should move, by kind of fault. The entry of one
// block is replaced when that block is checked again, so the sums need no pass over all blocks. An
// intact block takes no memory. Pure.

#include <map>

#include "core/base/ids.h"
#include "core/namespace/store/block_set.h"
#include "core/repair/repair_need.h"

namespace dogfs::repair {

// Sets of blocks under keys. No set is empty.
template <class Key>
using BlocksByKey = std::map<Key, metadata::BlockSet>;

struct BlockFindings {
  // Adds the block to one of the sets below.
  void add(metadata::BlockSet& set, BlockId block) {
    set.insert(block);
    all.insert(block);
  }
  // Takes the block out of all sets, or only out of the queue.
  void forget(BlockId block);
  void unqueue(BlockId block);

  metadata::BlockSet all;
  // The sizes of these sets give the members of proto::RepairReport with the same names.
  metadata::BlockSet blocks, damaged, lost, unreadable, moving, exposed, failing, without_place,
      without_room;
  BlocksByKey<int> by_margin;  // degraded blocks, by how many more losses they survive
  BlocksByKey<NodeId> on_dead_server;
  BlocksByKey<int> queue;                 // blocks to repair or move, by priority and then by age
  std::map<BlockId, RepairTarget> moves;  // the targets of queued healthy blocks
};

}  // namespace dogfs::repair
