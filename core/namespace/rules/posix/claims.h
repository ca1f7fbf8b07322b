#pragma once
// Claims, the locks that are held under them, and the removed files that linger until mounts have
// had time to claim them (README.md).

#include <vector>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Whether the entry's client has this claim on the file.
bool holds_claim(const Tables& tables, const EntryContext& entry, FileHandle file, InodeId claim);

// The first lock of another owner that is in the way.
std::optional<FileLock> conflicting_lock(const std::vector<FileLock>& locks,
                                         const FileLock& wanted);
// As fcntl(2): the owner's locks in that range are replaced, and neighbours of one type are joined.
std::vector<FileLock> with_lock(const std::vector<FileLock>& locks, FileLock wanted);

Response apply(Tables& tables, const EntryContext& entry, const ClaimFile& operation);
Response apply(Tables& tables, const EntryContext& entry, const RenewClaims& operation);
Response apply(Tables& tables, const EntryContext& entry, const LockFile& operation);
Response apply(Tables& tables, const EntryContext& entry, const EndLingering& operation);

}  // namespace dogfs::metadata
