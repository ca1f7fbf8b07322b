#pragma once
// Converts a sealed append log, or re-encodes an ordinary block, as the block's next generation.
// These operations have no session. They are fenced by generation and attempt.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

Response apply(Tables& tables, const EntryContext& entry, const BeginConversion& operation);
Response apply(Tables& tables, const EntryContext& entry, const CommitConversion& operation);
// The same; so many shards are needed, if not min_shards of the policy.
Response commit_conversion(Tables& tables, const CommitConversion& operation,
                           std::optional<uint32_t> needed);

}  // namespace dogfs::metadata
