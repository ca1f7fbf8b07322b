#pragma once
// Rows that come from an export, or from a forced recovery, may be older than the last moves of
// their shards. Such shards are adopted where chunk servers report them.
//
// Only a shard with a higher placement version than its row is adopted, because no deletion order
// can be in flight for it. The row keeps its version, so that its other moved shards stay
// protected.

#include <optional>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Whether the node is a chunk server that is neither dead nor gone.
bool server_is_present(const Tables& tables, NodeId id);

// Whether a reported shard has the expected checksum, and a newer placement than the metadata.
bool is_ahead_of_row(const Tables& tables, const FoundShard& shard);
// Returns the block's row pointing at the reported shard, only if the recorded shard is missing.
std::optional<BlockRow> row_after_adoption(const Tables& tables, const FoundShard& shard);

// Whether the shard's block was converted or recoded after its row was written, and no deletion
// order can be in flight for the shard.
bool is_converted_since(const Tables& tables, const FoundShard& shard);
// Whether the reported shards suffice to read their block, and are on distinct servers.
bool is_complete(const Tables& tables, const AdoptConversion& found);

Response apply(Tables& tables, const EntryContext& entry, const AdoptConversion& operation);
Response apply(Tables& tables, const EntryContext& entry, const AdoptShards& operation);

}  // namespace dogfs::metadata
