#include "nodes/metadata/snapshots/schedules/snapshot_scheduler.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/schedules/dated_name.h"
#include "core/namespace/rules/cluster/schedules.h"
#include "core/namespace/rules/snapshots/holds.h"
#include "core/namespace/rules/snapshots/records.h"
#include "core/namespace/store/tables.h"
#include "nodes/metadata/state/cluster_clock.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kScheduleRetrySeconds = 30;
constexpr int64_t kScheduleSkewSeconds = 60;
constexpr uint64_t kTurnsInDoubtMax = 5;

// Ignores a last run far in the future: it came from a wrong clock, and must not stop the schedule.
bool is_snapshot_due(const metadata::Schedule& schedule, WallTime last, WallTime now) {
  const auto every = static_cast<int64_t>(schedule.every_seconds);
  return now.seconds() / every > last.seconds() / every ||
         last.seconds() > now.seconds() + std::min(every, kScheduleSkewSeconds);
}

}  // namespace

Duration SnapshotScheduler::pause() const { return 1s; }

void SnapshotScheduler::row_changed(const metadata::key::Parsed& key, std::string_view /*value*/,
                                    int /*sign*/) {
  if (key.tag == metadata::Tag::kSchedule) outdated_ = true;
}

void SnapshotScheduler::read_schedules() {
  if (!std::exchange(outdated_, false)) return;
  schedules_ = metadata::stored_schedules(current().tables());
  std::erase_if(schedules_, [](const metadata::Schedule& schedule) {
    return schedule.kind != metadata::ScheduleKind::kSnapshots;
  });
  may_have_surplus_ = !schedules_.empty();
}

Task<> SnapshotScheduler::turn(Term /*term*/) {
  if (current().tables().settings().importing) co_return;
  // A server that has just started knows only its own clock, which may be wrong.
  const ClusterClock* clock = group_.gauges().clock;
  if (clock != nullptr && !clock->is_checked()) co_return;
  // Other machines often confirm or outvote a doubtful date within seconds. A snapshot would keep
  // it.
  const auto trusted = group_.trusted_time();
  const bool is_in_doubt =
      trusted && group_.time().seconds() > trusted->seconds() + kScheduleSkewSeconds;
  turns_in_doubt_ = is_in_doubt ? turns_in_doubt_ + 1 : 0;
  if (is_in_doubt && turns_in_doubt_ <= kTurnsInDoubtMax) co_return;
  read_schedules();
  std::erase_if(retry_at_, [this](const auto& retry) { return retry.second <= env_.now(); });
  for (const metadata::Schedule& schedule : schedules_) {
    if (retry_at_.contains(schedule.name) ||
        !is_snapshot_due(schedule, schedule.succeeded, group_.time()))
      continue;
    co_await take(schedule);
    if (!in_term()) co_return;
  }
  read_schedules();
  if (may_have_surplus_) co_await delete_surplus();
}

Task<> SnapshotScheduler::take(metadata::Schedule schedule) {
  metadata::RecordSnapshotRun run{.directory = schedule.name};
  // The last leader may have taken the snapshot, and died before recording that in the schedule.
  const auto dates = metadata::scheduled_series(current().tables())[schedule.name].dates;
  if (!dates.empty()) run.taken = dates.back();
  if (is_snapshot_due(schedule, run.taken, group_.time())) {
    const auto made = co_await taker_.create({.path = schedule.name,
                                              .name = metadata::dated_name("auto", group_.time()),
                                              .origin = metadata::SnapshotOrigin::kSchedule});
    if (!in_term()) co_return;
    if (made)
      run.taken = made->created;
    else
      run.failure = made.error().message.substr(0, metadata::kScheduleTextBytesMax);
  }
  if (!run.failure.empty()) {
    retry_at_[schedule.name] =
        env_.now() + std::chrono::seconds(std::min(schedule.every_seconds, kScheduleRetrySeconds));
    if (run.failure == schedule.failure) co_return;
    env_.log().warning("the scheduled snapshot of {} has failed: {}",
                       metadata::shown(schedule.name), run.failure);
  }
  (void)co_await current().propose(std::move(run));  // if this fails, the schedule stays due
}

// The entry asks again. Asking here only keeps a snapshot that stays for long out of the log.
Task<Result<void>> SnapshotScheduler::delete_unneeded(metadata::SnapshotNumber number,
                                                      WallTime trusted) {
  const metadata::Tables& root = current().tables();
  CO_TRY(record, metadata::complete_snapshot(root, number));
  CO_TRY_VOID(metadata::check_unneeded(root, record, metadata::Deleter::kCluster, group_.time()));
  metadata::StepTreeSnapshots step{.remove = number};
  if (root.settings().settings.cluster_version >= metadata::kNeededDataVersion)
    step.surplus_at = trusted;
  CO_TRY_VOID(co_await current().propose(std::move(step)));
  co_return Result<void>();
}

Task<> SnapshotScheduler::delete_surplus() {
  const auto trusted = group_.trusted_time();
  if (!trusted) co_return;
  may_have_surplus_ = false;
  auto by_path = metadata::scheduled_series(current().tables());
  for (const metadata::Schedule& schedule : schedules_) {
    const metadata::ScheduledSeries& series = by_path[schedule.name];
    if (!series.dates.empty() && series.dates.back() > *trusted) may_have_surplus_ = true;
    for (const auto number : metadata::surplus_snapshots(schedule, series, *trusted)) {
      if (!co_await delete_unneeded(number, *trusted)) may_have_surplus_ = true;
      if (!in_term() || outdated_) co_return;  // the schedule may keep more snapshots by now
    }
  }
}

}  // namespace dogfs::nodes
