#pragma once
// Begins and ends leases on directories (README.md). The rows are the group's own, so these
// functions run outside transactions and without a guard.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The refusal that a grant would get now, if any.
Result<> check_lease_grant(LocalRows rows, const GrantDirectoryLease& grant);

Response apply(Tables& tables, const EntryContext& entry, const GrantDirectoryLease& operation);
Response apply(Tables& tables, const EntryContext& entry, const EndDirectoryLeases& operation);

// Updates a holder's leases after it has made, moved or removed a directory. A new directory in a
// leased directory is leased at once, and `response` then says so.
void follow_own_change(Tables& tables, const Operation& operation, Response& response);

}  // namespace dogfs::metadata
