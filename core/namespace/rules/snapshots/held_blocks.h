#pragma once
// Held blocks: while tree snapshots exist, a block that loses its last file stays sealed, until the
// leader has learnt that no old row of any group names it. So repair and drain treat it as in use.

#include "core/namespace/api/queries.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class Tables;

// Keeps a block that has lost its last file, because a snapshot may need it. False, with nothing
// written, if no snapshot can refer to the block.
bool hold_for_snapshots(Tables& tables, const EntryContext& entry, BlockId id, BlockRow& block,
                        Waste waste);

Response apply(Tables& tables, const EntryContext& entry, const FreeHeldBlocks& operation);

}  // namespace dogfs::metadata
