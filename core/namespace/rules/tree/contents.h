#pragma once
// Copy, truncate and concatenate: operations that change the content of files in the metadata
// alone, by sharing or transferring blocks. Each checks everything and then writes.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Transfers the references to the blocks of `extents` from the file `from` to the file `to`.
void hand_over(Tables& tables, const std::vector<Extent>& extents, InodeId from, FileHandle to);

Response apply(Tables& tables, const EntryContext& entry, const Copy& operation);
Response apply(Tables& tables, const EntryContext& entry, const Truncate& operation);
Response apply(Tables& tables, const EntryContext& entry, const Concatenate& operation);

}  // namespace dogfs::metadata
