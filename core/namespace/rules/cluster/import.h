#pragma once
// Import of an exported namespace: the rows of another cluster's frozen state, copied unchanged
// into an empty cluster.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Whether rows of this kind are exported. Sessions, id counters and metadata servers are not,
// because they end with their cluster.
bool is_exported(const key::Parsed& key, std::string_view value);

// Fails with kDenied if the command names a user: only administrators may import.
Result<> check_importer(const EntryContext& entry);
// Fails if a chunk server has joined, because its id may collide with an id of the old cluster.
Result<> check_no_servers(const Tables& tables);

// Fails with kUnavailable during an import, except for operations of the import, of sessions and of
// servers. Until the import ends, rows may refer to rows that are still missing.
Result<> check_not_importing(const Tables& tables, const Operation& operation);

Response apply(Tables& tables, const EntryContext& entry, const BeginImport& operation);
Response apply(Tables& tables, const EntryContext& entry, const ImportRows& operation);
Response apply(Tables& tables, const EntryContext& entry, const FinishImport& operation);
Response apply(Tables& tables, const EntryContext& entry, const RaiseIncarnation& operation);
Response apply(Tables& tables, const EntryContext& entry, const RecordRollback& operation);

}  // namespace dogfs::metadata
