#pragma once
// Schedules: the snapshots that the cluster takes by itself, and the backups that it expects.
// Plain values. The root group keeps a row for each (nodes/metadata/snapshots/schedules).

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"

namespace dogfs::metadata {

inline constexpr size_t kSchedulesMax = 256;  // snapshot and backup schedules together
inline constexpr size_t kScheduleNameBytesMax = 1024;
inline constexpr size_t kScheduleTextBytesMax = 512;
inline constexpr uint64_t kScheduleSecondsMax = uint64_t{366} * 86'400;

enum class ScheduleKind : uint8_t { kSnapshots = 0, kBackup = 1 };
constexpr std::pair<ScheduleKind, ScheduleKind> choices(ScheduleKind) {
  return {ScheduleKind::kSnapshots, ScheduleKind::kBackup};
}

struct Schedule {
  ScheduleKind kind = ScheduleKind::kSnapshots;
  std::string name = {};       // the path of the directory, or the name of the backup
  uint64_t every_seconds = 0;  // the interval between runs; 0: a backup that is never overdue
  std::string keep = {};       // retention rules such as "24h,30d"; empty: keep all snapshots
  WallTime since = {};         // when the schedule was created
  WallTime succeeded = {};     // the end of the last complete run; 0: none
  std::string failure = {};    // the last run's error; empty if it succeeded

  void describe(auto& fields) {
    fields(1, "kind", kind);
    fields(2, "name", name, kScheduleNameBytesMax);
    fields(3, "every_seconds", every_seconds);
    fields(4, "keep", keep, kScheduleTextBytesMax);
    fields(5, "since", since);
    fields(6, "succeeded", succeeded);
    fields(7, "failure", failure, kScheduleTextBytesMax);
  }
  bool operator==(const Schedule&) const = default;
};

// Creates or replaces a path's snapshot schedule, without checking that the directory exists.
struct ScheduleSnapshots {
  std::string directory = {};
  uint64_t every_seconds = 0;
  std::string keep = {};

  void describe(auto& fields) {
    fields(1, "directory", directory, kScheduleNameBytesMax);
    fields(2, "every_seconds", every_seconds);
    fields(3, "keep", keep, kScheduleTextBytesMax);
  }
  bool operator==(const ScheduleSnapshots&) const = default;
};

// Removes a schedule, but none of its snapshots. kNotFound: there is no such schedule.
struct RemoveSchedule {
  ScheduleKind kind = ScheduleKind::kSnapshots;
  std::string name = {};

  void describe(auto& fields) {
    fields(1, "kind", kind);
    fields(2, "name", name, kScheduleNameBytesMax);
  }
  bool operator==(const RemoveSchedule&) const = default;
};

// Records the result of the leader's attempt to take a scheduled snapshot.
struct RecordSnapshotRun {
  std::string directory = {};
  WallTime taken = {};
  std::string failure = {};

  void describe(auto& fields) {
    fields(1, "directory", directory, kScheduleNameBytesMax);
    fields(2, "taken", taken);
    fields(3, "failure", failure, kScheduleTextBytesMax);
  }
  bool operator==(const RecordSnapshotRun&) const = default;
};

// Records a backup run. The first record creates the row, so a hung backup also becomes overdue.
struct RecordBackupRun {
  std::string name = {};
  uint64_t every_seconds = 0;  // 0: keep the current interval
  bool ended = false;
  std::string failure = {};  // the error of a run that has ended; empty if it completed

  void describe(auto& fields) {
    fields(1, "name", name, kScheduleNameBytesMax);
    fields(2, "every_seconds", every_seconds);
    fields(3, "ended", ended);
    fields(4, "failure", failure, kScheduleTextBytesMax);
  }
  bool operator==(const RecordBackupRun&) const = default;
};

struct SchedulesQuery {
  void describe(auto&) {}
  bool operator==(const SchedulesQuery&) const = default;
};

struct ScheduleListing {
  std::vector<Schedule> schedules = {};  // sorted by kind and name

  void describe(auto& fields) { fields(1, "schedules", schedules, kSchedulesMax); }
  bool operator==(const ScheduleListing&) const = default;
};

}  // namespace dogfs::metadata
