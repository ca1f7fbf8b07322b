#pragma once
// Operations on the bytes of published files that move none: copy, truncate, concatenate. Blocks
// are shared or change hands. Each checks everything and then writes.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// `to` refers to the blocks of these extents instead of `from`.
void hand_over(Tables& tables, const std::vector<Extent>& extents, InodeId from, FileHandle to);

Response apply(Tables& tables, const EntryContext& entry, const Copy& operation);
Response apply(Tables& tables, const EntryContext& entry, const Truncate& operation);
Response apply(Tables& tables, const EntryContext& entry, const Concatenate& operation);

}  // namespace dogfs::metadata
