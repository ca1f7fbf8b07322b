#pragma once
// The operations of mounts on names. Each checks for the errors that POSIX distinguishes, and then
// calls the native operation, so that rights, quotas, the trash and versions apply as usual.

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

Response apply(Tables& tables, const EntryContext& entry, const EnableMounts& operation);
Response apply(Tables& tables, const EntryContext& entry, const CreateEntry& operation);
Response apply(Tables& tables, const EntryContext& entry, const LinkEntry& operation);
Response apply(Tables& tables, const EntryContext& entry, const RemoveEntry& operation);
Response apply(Tables& tables, const EntryContext& entry, const MoveEntry& operation);

}  // namespace dogfs::metadata
