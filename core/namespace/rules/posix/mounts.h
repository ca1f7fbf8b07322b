#pragma once
// The list of mounts, their eviction, and the fence that keeps a mount from changing files after it
// has lost a lock (README.md).

#include <optional>

#include "core/namespace/api/posix/lease_queries.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The refusal for an operation of an evicted mount, or for a change under a file lock that the
// mount has lost. Returns nothing if the operation may run.
std::optional<InodeChanged> fencing_reply(const Tables& tables, const EntryContext& entry,
                                          const Operation& operation);

// AnnounceMount and EvictMount change only the sessions of the group that applies them.
Response apply(Tables& tables, const EntryContext& entry, const AnnounceMount& operation);
Response apply(Tables& tables, const EntryContext& entry, const EvictMount& operation);

Response apply(Tables& tables, const EntryContext& entry, const RevokeClaim& operation);

Result<LeaseListing> list_leases(const Tables& tables, const Asker* asker,
                                 const LeasesQuery& query);

}  // namespace dogfs::metadata
