#pragma once
// Rows that come from an export, or from a forced recovery, may be older than the last moves of
// their shards. Such shards are adopted where chunk servers report them.
//
// Only a file with a higher placement version than its row is adopted: no deletion order can be
// under way for it. The row keeps its version, so that its other moved shards stay protected.

#include <optional>

#include "core/namespace/commands.h"
#include "core/namespace/entry_context.h"
#include "core/namespace/tables.h"

namespace dogfs::metadata {

// Whether it has the bytes that its row demands, and was placed later than the row knows.
bool is_ahead_of_row(const Tables& tables, const FoundShard& shard);
// The row with that shard. Nothing while the row's own shard is not known to be missing.
std::optional<BlockRow> adopted(const Tables& tables, const FoundShard& shard);

Response apply(Tables& tables, const EntryContext& entry, const AdoptShards& operation);

}  // namespace dogfs::metadata
