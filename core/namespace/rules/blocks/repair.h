#pragma once
// Records where the shards of a block are after a rebuild or a move, and decides which shards are
// orphans. A refused or repeated repair never causes a deletion.
//
// A late deletion order is harmless, because it covers only placement versions up to the row's
// version at the order's entry. A shard that returns to that server later has a higher version,
// which its file records. A running repair writes the next version, which is above the row's until
// the repair commits. If another repair commits first, this repair can never commit.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Whether a copy that no row names may be the last of its shard: the named copy is lost or its
// server is silent, and the block cannot be read without that shard. A rescue would need the copy.
bool is_needed_copy(const Tables& tables, const StrayShard& shard);

Response apply(Tables& tables, const EntryContext& entry, const CommitRepair& operation);
Response apply(Tables& tables, const EntryContext& entry, const OrderStrays& operation);

}  // namespace dogfs::metadata
