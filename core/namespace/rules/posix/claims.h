#pragma once
// The leases of mounts on open files (claims), the file locks held under these leases, and the
// removed files that are kept until mounts have had time to take a lease (README.md).

#include "core/namespace/api/posix/lock_ranges.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Whether the entry's client holds this open-file lease on the file.
bool holds_claim(const Tables& tables, const EntryContext& entry, FileHandle file, InodeId claim);

// Removes the locks of an ending open-file lease. Expired locks are remembered, to be regained.
void end_locks(const Tables& tables, const EntryContext& entry, InodeId claim, PosixRow& row);

Response apply(Tables& tables, const EntryContext& entry, const ClaimFile& operation);
Response apply(Tables& tables, const EntryContext& entry, const RenewClaims& operation);
Response apply(Tables& tables, const EntryContext& entry, const LockFile& operation);
Response apply(Tables& tables, const EntryContext& entry, const RegainLocks& operation);
Response apply(Tables& tables, const EntryContext& entry, const EndLingering& operation);

}  // namespace dogfs::metadata
