#pragma once
// The operations on schedules, and their listing. Only the root group applies them, and only for
// administrators: a command or query that names a user gets kDenied.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"

namespace dogfs::metadata {

class Tables;

Response apply(Tables& tables, const EntryContext& entry, const ScheduleSnapshots& operation);
Response apply(Tables& tables, const EntryContext& entry, const RemoveSchedule& operation);
Response apply(Tables& tables, const EntryContext& entry, const RecordSnapshotRun& operation);
Response apply(Tables& tables, const EntryContext& entry, const RecordBackupRun& operation);

// Returns the snapshot and backup schedules that this metadata group stores.
std::vector<Schedule> stored_schedules(const Tables& tables);
Result<ScheduleListing> list_schedules(const Tables& tables, const Asker* asker);

}  // namespace dogfs::metadata
