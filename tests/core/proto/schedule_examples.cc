// Example messages for the golden tests of snapshot schedules.
#include "tests/core/proto/golden_examples.h"

namespace dogfs::proto {

Examples<metadata::Operation> schedule_operation_examples() {
  return {{"schedule_snapshots", metadata::ScheduleSnapshots{"/directory", 1, "24h"}},
          {"remove_schedule", metadata::RemoveSchedule{metadata::ScheduleKind::kBackup, "name"}},
          {"record_snapshot_run", metadata::RecordSnapshotRun{"/directory", {2}, "failure"}},
          {"record_backup_run", metadata::RecordBackupRun{"name", 3, true, "failure"}}};
}

Examples<metadata::Answer> schedule_answer_examples() {
  const metadata::Schedule schedule{
      metadata::ScheduleKind::kBackup, "name", 4, "30d", {5}, {6}, "failure"};
  return {{"schedules", metadata::ScheduleListing{{schedule, {}}}}};
}

}  // namespace dogfs::proto
