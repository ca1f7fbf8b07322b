#pragma once
// The calls that set and read schedules, and that record runs of backups. For administrators.
// Changes give kUnsupported below cluster version 18, and may give kUnknown.

#include <string>
#include <string_view>
#include <vector>

#include "nodes/client/client.h"

namespace dogfs::procedures {

// The prefix of the schedule names under which a standby cluster records its mirror restores.
inline constexpr std::string_view kStandbyScheduleName = "standby";

// kNotFound, kPrecondition: the path is no directory; kInvalid.
Task<Result<void>> schedule_snapshots(nodes::Client& client, metadata::ScheduleSnapshots schedule);
Task<Result<void>> remove_schedule(nodes::Client& client, metadata::RemoveSchedule schedule);
// Records the start or the end of a backup run in the cluster. Long texts are truncated.
Task<Result<void>> record_backup_run(nodes::Client& client, metadata::RecordBackupRun run);

Task<Result<std::vector<metadata::Schedule>>> read_schedules(nodes::Client& client);
// Client::cluster_status() with the cluster's time and the schedules. A user is shown no schedule.
Task<Result<nodes::ClusterStatus>> status_with_schedules(nodes::Client& client);
// The sorted settings of the cluster that belong to no directory, in words. Backups record them, so
// that a standby can say which it lacks; the words therefore never change.
Task<Result<std::vector<std::string>>> unrestored_settings(nodes::Client& client);

}  // namespace dogfs::procedures
