#include "nodes/health/schedules.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/schedules/keep_rules.h"
#include "core/namespace/api/snapshots/snapshot_limits.h"
#include "nodes/client/client.h"
#include "nodes/client/procedures/snapshots/schedules.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kScheduleGraceSecondsMin = 60;
constexpr uint64_t kClockDoubtSecondsMax = 60;
constexpr uint64_t kSurplusSnapshotsMax = 2;  // a new snapshot is taken before an old one goes

bool is_of_backup(const metadata::Schedule& schedule) {
  return schedule.kind == metadata::ScheduleKind::kBackup;
}

const char* schedule_kind_name(const metadata::Schedule& schedule) {
  return is_of_backup(schedule) ? "backup" : "snapshot";
}

// A last success in the future counts by its distance, so that a wrong clock hides no failures.
uint64_t seconds_without_success(const metadata::Schedule& schedule, WallTime now) {
  const WallTime last = schedule.succeeded == WallTime() ? schedule.since : schedule.succeeded;
  return static_cast<uint64_t>(std::max(now, last).seconds() - std::min(now, last).seconds());
}

std::optional<Finding> surplus_finding(const metadata::Schedule& schedule,
                                       const ClusterStatus& status) {
  const auto rules = metadata::parse_keep_rules(schedule.keep);
  const auto present = status.scheduled_snapshots.find(schedule.name);
  if (is_of_backup(schedule) || !rules || rules->empty() ||
      present == status.scheduled_snapshots.end())
    return std::nullopt;
  uint64_t most = 0;
  for (const metadata::KeepRule& rule : *rules) most += rule.count;
  if (present->second <= most + kSurplusSnapshotsMax) return std::nullopt;
  return Finding{
      "SNAPSHOTS_PILE_UP", false,
      fmt::format("{} has {} scheduled snapshots, but --keep {} needs at most {}",
                  metadata::shown(schedule.name), present->second, schedule.keep, most),
      "snapshots with unconfirmed dates are kept beside the others; see: dogfs admin clock"};
}

}  // namespace

bool is_overdue(const metadata::Schedule& schedule, WallTime now) {
  const uint64_t every = schedule.every_seconds;
  return every > 0 && seconds_without_success(schedule, now) >
                          every + std::max(every / 2, kScheduleGraceSecondsMin);
}

std::vector<Finding> schedule_findings(const ClusterStatus& status) {
  std::vector<Finding> out;
  if (status.clock_doubt_seconds > kClockDoubtSecondsMax)
    out.push_back({"CLOCK_IN_DOUBT", false,
                   fmt::format("the cluster's time is in doubt by {}, after a downtime or a step "
                               "of a clock; files and snapshots expire late",
                               seconds_in_words(status.clock_doubt_seconds)),
                   "check the servers' clocks. If all servers share a machine and its clock is "
                   "right: dogfs admin clock --accept"});
  if (status.tree_snapshots >= metadata::kManySnapshots)
    out.push_back({"MANY_SNAPSHOTS", false, metadata::many_snapshots_warning(status.tree_snapshots),
                   std::string(metadata::kFewerSnapshotsAdvice)});
  for (const metadata::Schedule& schedule : status.schedules) {
    if (auto surplus = surplus_finding(schedule, status)) out.push_back(*std::move(surplus));
    if (!is_overdue(schedule, status.schedules_at)) continue;
    const char* job = schedule.name.starts_with(procedures::kStandbyScheduleName)
                          ? "mirror"
                          : schedule_kind_name(schedule);
    std::string what =
        fmt::format("the {} of {} is due every {}, and has not succeeded for {}", job,
                    metadata::shown(schedule.name), seconds_in_words(schedule.every_seconds),
                    seconds_in_words(seconds_without_success(schedule, status.schedules_at)));
    if (!schedule.failure.empty()) what += ": " + schedule.failure;
    if (is_of_backup(schedule))
      out.push_back(
          {"BACKUP_OVERDUE", false, std::move(what),
           fmt::format("check the timer or job that runs the {}. If it is no longer wanted: "
                       "dogfs snapshot schedule --remove-backup NAME",
                       job)});
    else
      out.push_back({"SNAPSHOT_OVERDUE", false, std::move(what),
                     "remove the cause; the leader keeps trying. If the schedule is no longer "
                     "wanted: dogfs snapshot schedule PATH --remove"});
  }
  return out;
}

void describe_schedules(const ClusterStatus& status, Metrics& metrics) {
  metrics.add("dogfs_tree_snapshot_held_bytes", "Blocks that only tree snapshots need.",
              status.counters.held_bytes);
  metrics.add("dogfs_tree_snapshot_metadata_bytes", "Old rows that tree snapshots keep in memory.",
              status.counters.old_row_bytes);
  if (!status.schedules.empty())
    metrics.add("dogfs_tree_snapshots", "Tree snapshots of the cluster.", status.tree_snapshots);
  for (const metadata::Schedule& schedule : status.schedules) {
    const std::string labels = metric_label("kind", schedule_kind_name(schedule)) + ',' +
                               metric_label("name", schedule.name);
    metrics.add("dogfs_schedule_overdue", "1 when a scheduled snapshot or backup is overdue.",
                is_overdue(schedule, status.schedules_at), labels);
    metrics.add("dogfs_schedule_failed", "1 when its last run has failed.",
                !schedule.failure.empty(), labels);
    metrics.add("dogfs_schedule_success_timestamp_seconds", "Its last complete run; 0: none.",
                static_cast<uint64_t>(schedule.succeeded.seconds()), labels);
  }
}

nlohmann::json schedule_json(const metadata::Schedule& schedule, WallTime now, TimeAsText as_text) {
  nlohmann::json out{{"kind", schedule_kind_name(schedule)},    {"name", schedule.name},
                     {"every_seconds", schedule.every_seconds}, {"keep", schedule.keep},
                     {"overdue", is_overdue(schedule, now)},    {"failure", schedule.failure}};
  if (schedule.succeeded != WallTime()) out["succeeded"] = as_text(schedule.succeeded);
  return out;
}

nlohmann::json snapshot_json(const metadata::TreeSnapshot& snapshot, TimeAsText as_text) {
  constexpr std::array kOrigins{"manual", "schedule", "restore", "backup", "export"};
  nlohmann::json out{{"path", snapshot.path},
                     {"name", snapshot.name},
                     {"created", as_text(snapshot.created)},
                     {"origin", kOrigins.at(std::to_underlying(snapshot.origin))},
                     {"unsealed_files", snapshot.unsealed_files}};
  if (snapshot.keep_until) out["keep_until"] = as_text(*snapshot.keep_until);
  for (const metadata::ReaderHold& hold : snapshot.holds)
    out["readers"].push_back(metadata::readers_in_words({hold}));
  return out;
}

}  // namespace dogfs::nodes
