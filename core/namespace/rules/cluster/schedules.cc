#include "core/namespace/rules/cluster/schedules.h"

#include <tuple>

#include "core/namespace/api/path.h"
#include "core/namespace/api/schedules/keep_rules.h"
#include "core/namespace/store/schedule_rows.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

Result<> check_may_schedule(const Asker* asker) {
  if (asker == nullptr) return {};
  return fail(Code::kDenied, "user {} may not see or change schedules; ask an administrator",
              shown(asker->user));
}

Result<Schedule> find_schedule(const Tables& tables, ScheduleKind kind, std::string_view name) {
  const std::string place = schedule_key(kind, name);
  const auto bytes = tables.unguarded().tree().find(place);
  if (bytes) return decode_schedule(key::parse(place)->tail, *bytes);
  return fail(Code::kNotFound, "{} has no schedule; see: dogfs snapshot schedule", shown(name));
}

Result<Schedule> find_or_add_schedule(const Tables& tables, const EntryContext& entry,
                                      ScheduleKind kind, const std::string& name) {
  TRY_VOID(check_may_schedule(entry.asker));
  if (name.empty() || name.size() > kScheduleNameBytesMax)
    return fail(Code::kInvalid, "the name of a schedule has {} bytes; 1 to {} are allowed",
                name.size(), kScheduleNameBytesMax);
  if (auto found = find_schedule(tables, kind, name)) return found;
  if (stored_schedules(tables).size() >= kSchedulesMax)
    return fail(Code::kTooLarge,
                "the cluster has its limit of {} schedules; remove some: dogfs snapshot schedule",
                kSchedulesMax);
  return Schedule{.kind = kind, .name = name, .since = entry.wall};
}

Result<> check_schedule_interval(uint64_t seconds) {
  if (seconds > 0 && seconds <= kScheduleSecondsMax) return {};
  return fail(Code::kInvalid, "the interval of a schedule is {} seconds; give 1 second to 366 days",
              seconds);
}

void note_scheduled_run(Schedule& row, WallTime ended, const std::string& failure) {
  row.failure = failure.substr(0, kScheduleTextBytesMax);
  if (failure.empty()) row.succeeded = ended;
}

Response store_schedule(Tables& tables, const Schedule& row) {
  tables.store().put_row(schedule_key(row.kind, row.name), encode_schedule(row));
  return Done{};
}

}  // namespace

Response apply(Tables& tables, const EntryContext& entry, const ScheduleSnapshots& operation) {
  TRY(row, find_or_add_schedule(tables, entry, ScheduleKind::kSnapshots, operation.directory));
  TRY_VOID(parse_path(operation.directory));
  TRY_VOID(check_schedule_interval(operation.every_seconds));
  TRY_VOID(parse_keep_rules(operation.keep));
  row.every_seconds = operation.every_seconds;
  row.keep = operation.keep;
  return store_schedule(tables, row);
}

Response apply(Tables& tables, const EntryContext& entry, const RemoveSchedule& operation) {
  TRY_VOID(check_may_schedule(entry.asker));
  TRY_VOID(find_schedule(tables, operation.kind, operation.name));
  tables.store().put_row(schedule_key(operation.kind, operation.name), std::nullopt);
  return Done{};
}

Response apply(Tables& tables, const EntryContext& /*entry*/, const RecordSnapshotRun& operation) {
  TRY(row, find_schedule(tables, ScheduleKind::kSnapshots, operation.directory));
  note_scheduled_run(row, operation.taken, operation.failure);
  return store_schedule(tables, row);
}

Response apply(Tables& tables, const EntryContext& entry, const RecordBackupRun& operation) {
  TRY(row, find_or_add_schedule(tables, entry, ScheduleKind::kBackup, operation.name));
  if (operation.every_seconds > 0) {
    TRY_VOID(check_schedule_interval(operation.every_seconds));
    row.every_seconds = operation.every_seconds;
  }
  if (operation.ended) note_scheduled_run(row, entry.wall, operation.failure);
  return store_schedule(tables, row);
}

std::vector<Schedule> stored_schedules(const Tables& tables) {
  const std::string prefix = key::of({.id = 0, .tag = Tag::kSchedule, .tail = {}});
  std::vector<Schedule> out;
  for (Cursor at = tables.local().tree().seek(prefix); at.valid() && at.key().starts_with(prefix);
       at.next())
    out.push_back(*decode_schedule(at.key().substr(prefix.size()), at.value()));
  return out;
}

Result<ScheduleListing> list_schedules(const Tables& tables, const Asker* asker) {
  TRY_VOID(check_may_schedule(asker));
  std::ignore = tables.slot(Slot(0));  // this read redirects the query to the root group
  if (!tables.local().owns_slot(Slot(0)))
    return fail(Code::kUnavailable, "only the root group has the schedules; try again");
  return ScheduleListing{stored_schedules(tables)};
}

}  // namespace dogfs::metadata
