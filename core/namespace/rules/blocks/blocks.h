#pragma once
// Builds the parts of answers that describe a block: the placement of its shards, and its append
// logs. Pure functions of the block's row. StateMachine adds the servers' addresses from the
// current cluster map.

#include "core/namespace/api/commands.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// The block's placement, with all shards that have a server, durable or not.
PlacedBlock placed(BlockId id, const BlockRow& block, uint64_t file_offset);

// The append logs of a block that has been sealed. Returns nothing once their deletion is ordered.
std::optional<AppendLog> append_log(BlockId id, const BlockRow& block);

inline LocatedState located_state(const BlockRow& block) {
  if (block.state == BlockState::kAppending) return LocatedState::kAppending;
  return block.state == BlockState::kSealing ? LocatedState::kSealing : LocatedState::kSealed;
}

}  // namespace dogfs::metadata
