// What keeps a tree snapshot from being deleted: holds, extended retentions and its schedule.

#include <cstdint>
#include <variant>

#include "core/namespace/store/snapshots/old_rows.h"

#include "tests/core/namespace/snapshots/snapshot_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr WallTime hours_after_epoch(int64_t hours) { return {hours * 3'600'000'000'000}; }

struct HeldSnapshots : SnapshotFixture {
  Response expire(SnapshotNumber number) {
    return lead(kRootGroup, StepTreeSnapshots{.remove = number});
  }
  void pass_minutes(uint32_t minutes) {
    while (minutes-- > 0) REQUIRE(lead(kRootGroup, StepTreeSnapshots{.ages_holds = true}));
  }
};

TEST_CASE_FIXTURE(HeldSnapshots, "a held snapshot is deleted only by force") {
  const SnapshotNumber number = take("/");
  REQUIRE(ask(HoldTreeSnapshot{number, 1, "restore of /"}));
  CHECK(expire(number).error().is(Code::kPrecondition));
  CHECK(ask(DeleteTreeSnapshot{number}).error().message.contains("restore of /"));
  CHECK(ask(DeleteTreeSnapshot{number, true}));
  CHECK(ask(HoldTreeSnapshot{number, 1}).error().is(ErrorReason::kNoSnapshot));
}

TEST_CASE_FIXTURE(HeldSnapshots, "a hold lasts until it is released, or is not renewed") {
  const SnapshotNumber number = take("/");
  for (int round = 0; round < 2; ++round) {
    REQUIRE(ask(HoldTreeSnapshot{number, 1}));
    pass_minutes(kHoldLapsesAfterMinutes);
    CHECK_FALSE(expire(number));
  }
  SUBCASE("released") {
    REQUIRE(ask(HoldTreeSnapshot{.number = number, .id = 1, .releases = true}));
  }
  SUBCASE("lapsed") { pass_minutes(1); }
  CHECK(expire(number));
}

TEST_CASE_FIXTURE(HeldSnapshots, "a user's holds are few, and do not stop an administrator") {
  const SnapshotNumber number = take("/"), other = take("/");
  REQUIRE(ask(HoldTreeSnapshot{other, 1}));
  asker = {"ada", {}};
  for (uint64_t id = 0; id < kHoldsOfUserMax; ++id) REQUIRE(ask(HoldTreeSnapshot{number, id}));
  CHECK(ask(HoldTreeSnapshot{other, 2}).error().is(Code::kTooLarge));
  REQUIRE(ask(HoldTreeSnapshot{.number = other, .id = 1, .releases = true}));
  CHECK(ask(KeepTreeSnapshot{number, hours_after_epoch(1)}).error().is(Code::kDenied));
  asker.reset();
  CHECK_FALSE(expire(number));
  CHECK(ask(DeleteTreeSnapshot{number}));
  CHECK_FALSE(ask(DeleteTreeSnapshot{other}));
}

TEST_CASE_FIXTURE(HeldSnapshots, "a retention is only extended, also after a jump of the clock") {
  const SnapshotNumber number = take("/");
  REQUIRE(ask(KeepTreeSnapshot{number, hours_after_epoch(10)}));
  CHECK(ask(KeepTreeSnapshot{number, hours_after_epoch(9)}).error().is(Code::kPrecondition));
  wall = hours_after_epoch(20);
  CHECK(ask(KeepTreeSnapshot{number, hours_after_epoch(19)}).error().is(Code::kInvalid));
  REQUIRE(ask(KeepTreeSnapshot{number, hours_after_epoch(21)}));
  wall = hours_after_epoch(22);
  REQUIRE(lead(kRootGroup, AdvanceTrash{0, 7200}));
  CHECK(ask(DeleteTreeSnapshot{number, true}).error().is(Code::kDenied));
  REQUIRE(lead(kRootGroup, AdvanceTrash{7200, 36'000}));
  CHECK(ask(DeleteTreeSnapshot{number}));
}

TEST_CASE_FIXTURE(HeldSnapshots, "a schedule's deletion goes by the rules at its entry") {
  const SnapshotNumber older = take("/", SnapshotOrigin::kSchedule);
  take("/", SnapshotOrigin::kSchedule);
  const StepTreeSnapshots deletion{.remove = older, .surplus_at = wall};
  CHECK_FALSE(lead(kRootGroup, deletion));
  REQUIRE(ask(ScheduleSnapshots{"/", 3600, "2"}));
  CHECK_FALSE(lead(kRootGroup, deletion));
  REQUIRE(ask(ScheduleSnapshots{"/", 3600, "1"}));
  CHECK(lead(kRootGroup, deletion));
}

TEST_CASE("the record of a snapshot keeps its holds, beside the snapshots of an export") {
  TreeSnapshot record{.number = 3, .holds = {{1, "reader", "ada", true, 2}}};
  CHECK((*decode<TreeSnapshot>(encode(record)) == record));
  record.deleted_since = {1, 2};
  record.kept_to_clock = 9;
  CHECK((*decode<TreeSnapshot>(encode(record)) == record));
}

}  // namespace
}  // namespace dogfs::metadata
