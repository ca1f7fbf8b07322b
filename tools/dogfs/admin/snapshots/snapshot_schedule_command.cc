// `dogfs snapshot schedule`: shows and sets the schedules for periodic snapshots.

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "core/namespace/api/snapshots/snapshot_limits.h"
#include "nodes/client/procedures/snapshots/schedules.h"
#include "nodes/health/schedules.h"
#include "tools/dogfs/admin/snapshots/snapshot_commands.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/dogfs/session/client_command.h"
#include "tools/dogfs/transfer/remote_path.h"

namespace dogfs::tool {
namespace {

struct SnapshotScheduleRequest {
  std::string cluster;
  std::string path;
  std::optional<std::string> every;
  std::optional<std::string> keep;
  std::optional<std::string> backup;
  bool remove = false;
};

// An empty path means all schedules.
Task<Result<void>> print_schedules(Context context, std::string path) {
  CO_TRY(schedules, co_await procedures::read_schedules(context.client));
  CO_TRY(now, co_await context.client.cluster_time());
  Table table({{"KIND"}, {"NAME"}, {"EVERY"}, {"KEEP"}, {"LAST SUCCESS"}, {"STATE"}});
  for (const metadata::Schedule& schedule : schedules) {
    if (!path.empty() && schedule.name != path) continue;
    const nlohmann::json row = nodes::schedule_json(schedule, now.stamp, utc);
    context.output.object(row);
    std::string state = schedule.failure.empty() ? "ok" : "failed";
    if (nodes::is_overdue(schedule, now.stamp)) state = "overdue";
    if (!schedule.failure.empty()) state += ": " + schedule.failure;
    const char* no_rules = schedule.kind == metadata::ScheduleKind::kBackup ? "-" : "all";
    table.add({row["kind"].get<std::string>(), printable(schedule.name),
               schedule.every_seconds == 0 ? "-" : format_age_in_words(schedule.every_seconds),
               schedule.keep.empty() ? no_rules : schedule.keep, row.value("succeeded", "never"),
               printable(state)});
  }
  if (table.empty())
    context.output.line("no schedule; set one with: dogfs snapshot schedule PATH --every 1h");
  else
    table.print(context.output);
  co_return Result<void>();
}

// An option that is left out keeps its value.
Task<Result<void>> set_schedule_as_asked(Context context, SnapshotScheduleRequest request) {
  CO_TRY(schedules, co_await procedures::read_schedules(context.client));
  metadata::ScheduleSnapshots wanted{request.path};
  for (const metadata::Schedule& old : schedules)
    if (old.kind == metadata::ScheduleKind::kSnapshots && old.name == request.path)
      wanted = {old.name, old.every_seconds, old.keep};
  if (request.every) {
    CO_TRY(seconds, parse_age(*request.every, 's'));
    wanted.every_seconds = seconds;
  } else if (wanted.every_seconds == 0) {
    co_return fail(Code::kInvalid, "a new schedule needs --every, such as: --every 1h");
  }
  if (request.keep) wanted.keep = *request.keep == "all" ? "" : *request.keep;
  CO_TRY_VOID(co_await procedures::schedule_snapshots(context.client, wanted));
  if (wanted.keep.empty())
    context.output.note(fmt::format(
        "this schedule keeps every snapshot, so it stops at the cluster's limit of {} within {}; "
        "to avoid that, give --keep, such as --keep 24h,30d",
        metadata::kUnreservedSnapshotsMax,
        seconds_in_words(wanted.every_seconds * metadata::kUnreservedSnapshotsMax)));
  co_return Result<void>();
}

Task<Result<void>> run_schedule_command(Context context, SnapshotScheduleRequest request) {
  const bool sets = request.every || request.keep;
  if ((sets && request.remove) || (request.backup && !request.path.empty()))
    co_return fail(Code::kInvalid,
                   "these options contradict each other; set or remove one schedule");
  if ((sets || request.remove) && request.path.empty())
    co_return fail(Code::kInvalid, "PATH is required: name the directory of the schedule");
  if (!request.path.empty()) {
    CO_TRY(path, remote_path(request.path));
    request.path = std::move(path);
  }
  if (sets) CO_TRY_VOID(co_await set_schedule_as_asked(context, request));
  if (!request.remove && !request.backup) co_return co_await print_schedules(context, request.path);
  const metadata::RemoveSchedule removal{
      request.backup ? metadata::ScheduleKind::kBackup : metadata::ScheduleKind::kSnapshots,
      request.backup.value_or(request.path)};
  CO_TRY_VOID(co_await procedures::remove_schedule(context.client, removal));
  context.output.object({{"removed", removal.name}});
  co_return Result<void>();
}

}  // namespace

void add_snapshot_schedule_command(CLI::App& snapshot, Output& output) {
  auto [command, request] =
      add_client_command(snapshot, output, "schedule",
                         "Show schedules, or take snapshots regularly", run_schedule_command);
  command.argument("PATH", request->path, "A directory or a bucket", "")
      .option("--every", request->every, "Time between snapshots: 15m, 1h, 1d")
      .option("--keep", request->keep,
              "Counts to keep, such as 10,24h,30d,8w,12mo,5y [default: all]")
      .flag("--remove", request->remove, "End the schedule; its snapshots stay")
      .option("--remove-backup", request->backup, "Stop expecting the backup of this name");
}

}  // namespace dogfs::tool
