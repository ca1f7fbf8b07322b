#pragma once
// What keeps a tree snapshot from being deleted: its retention, its readers' holds, and its
// schedule. The entry that deletes a snapshot asks here, so no earlier decision counts. Only the
// root group's records have holds.

#include <map>
#include <string>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"

namespace dogfs::metadata {

class Tables;

// Counts a minute for every hold, and removes those that have lapsed.
void age_holds(Tables& root);

enum class Deleter : uint8_t { kCluster, kClient, kClientByForce };
// kDenied before the end of the retention; kPrecondition if a hold stops this deleter.
Result<> check_unneeded(const Tables& root, const TreeSnapshot& record, Deleter deleter,
                        WallTime now);

// The complete snapshots that a schedule has taken of one path, the oldest first.
struct ScheduledSeries {
  std::vector<SnapshotNumber> numbers;
  std::vector<WallTime> dates;
};
std::map<std::string, ScheduledSeries> scheduled_series(const Tables& root);
// The snapshots that the schedule's rules give up. Held and kept snapshots count like the others.
std::vector<SnapshotNumber> surplus_snapshots(const Schedule& schedule,
                                              const ScheduledSeries& series, WallTime trusted);
// kPrecondition unless the snapshot's path has a schedule, which gives the snapshot up.
Result<> check_surplus(const Tables& root, const TreeSnapshot& record, WallTime trusted);

Response apply(Tables& tables, const EntryContext& entry, const HoldTreeSnapshot& operation);
Response apply(Tables& tables, const EntryContext& entry, const KeepTreeSnapshot& operation);

}  // namespace dogfs::metadata
