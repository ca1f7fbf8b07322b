#pragma once
// Held blocks: while snapshots exist, a block that loses its last file is kept until the leader has
// found that no snapshot in any group refers to it. Repair and drain treat the block as in use.

#include "core/namespace/api/queries.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class Tables;

// BlockRow::born_after for a block that a writer begins in this slot.
SnapshotNumber snapshot_before_new_block(const Tables& tables, Slot slot);

// Keeps a block that has lost its last file, because a snapshot may need it. False, with nothing
// written, if no snapshot can refer to the block.
bool hold_for_snapshots(Tables& tables, const EntryContext& entry, BlockId id, BlockRow& block,
                        Waste waste);

Response apply(Tables& tables, const EntryContext& entry, const FreeHeldBlocks& operation);

}  // namespace dogfs::metadata
