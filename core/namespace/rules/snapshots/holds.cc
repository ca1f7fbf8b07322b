#include "core/namespace/rules/snapshots/holds.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/namespace/api/path.h"
#include "core/namespace/api/schedules/keep_rules.h"
#include "core/namespace/rules/cluster/schedules.h"
#include "core/namespace/rules/snapshots/records.h"
#include "core/namespace/store/snapshots/old_rows.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// Slack for a snapshot's expiry: the cluster's clock moves in steps, and loses one per election.
constexpr int64_t kKeptSnapshotSlackSeconds = 120;

// The monotonic seconds until the end of the retention; negative after it.
int64_t kept_seconds_by_clock(const Tables& root, const TreeSnapshot& record) {
  const uint64_t clock = root.settings().trash_clock;
  if (record.kept_to_clock != 0) return static_cast<int64_t>(record.kept_to_clock - clock);
  if (!record.keep_until) return 0;
  return record.keep_until->seconds() - record.created.seconds() -
         static_cast<int64_t>(clock - record.clock);
}

// A snapshot stays protected until both wall and monotonic time pass, so no clock jump frees it.
int64_t seconds_still_kept(const Tables& root, const TreeSnapshot& record, WallTime now) {
  if (!record.keep_until) return 0;
  return std::max(record.keep_until->seconds() - now.seconds(),
                  kept_seconds_by_clock(root, record) - kKeptSnapshotSlackSeconds);
}

Result<> check_room_for_hold(const Tables& root, const TreeSnapshot& record,
                             const ReaderHold& added) {
  if (std::cmp_greater_equal(std::ranges::count(record.holds, added.yields, &ReaderHold::yields),
                             kReaderHoldsMax))
    return fail(Code::kTooLarge, "snapshot {} has {} holds, which is the limit", shown(record.name),
                kReaderHoldsMax);
  if (added.user.empty()) return {};
  int64_t held = 0;
  for (const auto& [number, other] : root.local().snapshots().records)
    held += std::ranges::count(other.holds, added.user, &ReaderHold::user);
  if (std::cmp_less(held, kHoldsOfUserMax)) return {};
  return fail(Code::kTooLarge, "user {} has {} holds on snapshots, which is the limit",
              shown(added.user), held);
}

}  // namespace

void age_holds(Tables& root) {
  std::vector<TreeSnapshot> held;
  for (const auto& [number, record] : root.local().snapshots().records)
    if (!record.holds.empty()) held.push_back(record);
  for (TreeSnapshot& record : held) {
    for (ReaderHold& hold : record.holds) ++hold.age;
    std::erase_if(record.holds,
                  [](const ReaderHold& hold) { return hold.age > kHoldLapsesAfterMinutes; });
    root.store().put_row(key::tree_snapshot(record.number), encode(record));
  }
}

Result<> check_unneeded(const Tables& root, const TreeSnapshot& record, Deleter deleter,
                        WallTime now) {
  if (const int64_t left = seconds_still_kept(root, record, now); left > 0)
    return fail(Code::kDenied,
                "snapshot {} of {} is protected by --keep-until, and cannot be deleted for "
                "another {} seconds",
                shown(record.name), shown(record.path), left);
  const std::vector<ReaderHold>& holds = record.holds;
  if (holds.empty() || deleter == Deleter::kClientByForce ||
      (deleter == Deleter::kClient && holds.front().yields))
    return {};
  return fail(Code::kPrecondition,
              "snapshot {} of {} is being read by {}; wait for the reader to end, or use: dogfs "
              "snapshot delete --force. The hold of a dead reader lapses after {} minutes",
              shown(record.name), shown(record.path), shown(readers_in_words(holds)),
              kHoldLapsesAfterMinutes);
}

std::map<std::string, ScheduledSeries> scheduled_series(const Tables& root) {
  std::map<std::string, ScheduledSeries> by_path;
  for (const auto& [number, record] : root.local().snapshots().records) {
    if (record.origin != SnapshotOrigin::kSchedule || !record.directory) continue;
    ScheduledSeries& series = by_path[record.path];
    series.numbers.push_back(number);
    series.dates.push_back(record.created);
  }
  return by_path;
}

std::vector<SnapshotNumber> surplus_snapshots(const Schedule& schedule,
                                              const ScheduledSeries& series, WallTime trusted) {
  std::vector<SnapshotNumber> surplus;
  for (const size_t index :
       expired_indexes(*parse_keep_rules(schedule.keep), series.dates, trusted))
    surplus.push_back(series.numbers[index]);
  return surplus;
}

Result<> check_surplus(const Tables& root, const TreeSnapshot& record, WallTime trusted) {
  for (const Schedule& schedule : stored_schedules(root))
    if (schedule.kind == ScheduleKind::kSnapshots && schedule.name == record.path &&
        std::ranges::binary_search(
            surplus_snapshots(schedule, scheduled_series(root)[record.path], trusted),
            record.number))
      return {};
  return fail(Code::kPrecondition, "no schedule gives up snapshot {} of {} any more",
              shown(record.name), shown(record.path));
}

Response apply(Tables& tables, const EntryContext& entry, const HoldTreeSnapshot& operation) {
  TRY(record, complete_snapshot(tables, operation.number));
  const ReaderHold hold{.id = operation.id,
                        .reader = operation.reader,
                        .user = entry.asker != nullptr ? entry.asker->user : "",
                        .yields = operation.yields || entry.asker != nullptr};
  const bool is_known =
      std::erase_if(record.holds, [&](const ReaderHold& other) {
        return other.id == hold.id && other.user == hold.user && other.yields == hold.yields;
      }) > 0;
  if (!operation.releases) {
    if (!is_known) TRY_VOID(check_room_for_hold(tables, record, hold));
    record.holds.insert(hold.yields ? record.holds.end() : record.holds.begin(), hold);
  }
  tables.store().put_row(key::tree_snapshot(record.number), encode(record));
  return Done{};
}

Response apply(Tables& tables, const EntryContext& entry, const KeepTreeSnapshot& operation) {
  TRY_VOID(check_manages_snapshots(entry));
  TRY(record, complete_snapshot(tables, operation.number));
  const int64_t seconds = operation.until.seconds() - entry.wall.seconds();
  if (seconds <= 0 || seconds > kKeptSecondsMax)
    return fail(Code::kInvalid,
                "the time to keep snapshot {} until is not within the next 100 years; check the "
                "date, and see: dogfs admin clock",
                shown(record.name));
  if (record.keep_until && operation.until < *record.keep_until)
    return fail(Code::kPrecondition,
                "snapshot {} of {} is kept longer already, and --keep-until only extends that "
                "time; see: dogfs snapshot list",
                shown(record.name), shown(record.path));
  // An extension after a jump of the wall clock must not shorten the monotonic count.
  record.kept_to_clock =
      tables.settings().trash_clock +
      static_cast<uint64_t>(std::max(seconds, kept_seconds_by_clock(tables, record)));
  record.keep_until = operation.until;
  tables.store().put_row(key::tree_snapshot(record.number), encode(record));
  return Done{};
}

}  // namespace dogfs::metadata
