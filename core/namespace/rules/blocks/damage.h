#pragma once
// Records the results of shard checks by chunk servers: durable shards that are damaged or missing,
// and lost shards that prove intact. The leader proposes the operation when it gets a report. It is
// idempotent.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Returns the block's row updated by a check result, or nothing if no shard matches or changes.
std::optional<BlockRow> judged(const Tables& tables, NodeId node, const ShardVerdict& verdict);

Response apply(Tables& tables, const EntryContext& entry, const JudgeShards& operation);

}  // namespace dogfs::metadata
