#include "nodes/transport/world/known_world.h"

#include <memory>
#include <vector>

#include "core/namespace/api/slots.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

constexpr GroupId kOtherWorldGroup{16384};

struct WatchedWorld {
  static KnownWorld::Answer answer(GroupId group, uint16_t incarnation, uint64_t index = 10,
                                   uint64_t rights = 1) {
    return {group, Incarnation(incarnation), rights,
            metadata::make_group_position(group, LogIndex(index)), true};
  }
  bool hear(const KnownWorld::Answer& given) { return world->hear(world->ask(given.group), given); }

  const std::shared_ptr<KnownWorld> world = std::make_shared<KnownWorld>();
  std::vector<WorldChange> heard;
  const KnownWorld::Watch watch{world, [this](WorldChange change) { heard.push_back(change); }};
};

TEST_CASE_FIXTURE(WatchedWorld, "a recovery of all groups is one change of the history") {
  CHECK(hear(answer(kRootGroup, 1)));
  CHECK(hear(answer(kOtherWorldGroup, 1)));
  CHECK(heard.empty());
  CHECK(hear(answer(kOtherWorldGroup, 2, 5)));
  CHECK(hear(answer(kRootGroup, 2, 5)));
  CHECK((heard == std::vector{WorldChange::kHistory}));
}

TEST_CASE_FIXTURE(WatchedWorld, "groups that keep different incarnations change nothing again") {
  for (int round = 0; round < 3; ++round) {
    CHECK(hear(answer(kRootGroup, 1)));
    CHECK(hear(answer(kOtherWorldGroup, 2)));
  }
  CHECK_EQ(world->history(), 1);
}

TEST_CASE_FIXTURE(WatchedWorld, "old copies of the servers show by their shorter log") {
  const KnownWorld::Asked early = world->ask(kRootGroup);
  CHECK(hear(answer(kRootGroup, 1, 20)));
  CHECK(world->hear(early, answer(kRootGroup, 1, 19)));  // the answers have crossed
  CHECK_EQ(world->history(), 0);
  CHECK(hear(answer(kRootGroup, 1, 19)));
  CHECK_EQ(world->history(), 1);
}

TEST_CASE_FIXTURE(WatchedWorld, "an answer that a change has overtaken is not used") {
  CHECK(hear(answer(kRootGroup, 1)));
  const KnownWorld::Asked early = world->ask(kRootGroup);
  SUBCASE("of the history") { CHECK(hear(answer(kRootGroup, 2))); }
  SUBCASE("of the rights") { CHECK(hear(answer(kRootGroup, 1, 10, 3))); }
  SUBCASE("to a refusal") { world->hear_refusal(early); }
  CHECK_FALSE(world->hear(early, answer(kRootGroup, 1)));
  CHECK_EQ(heard.size(), 1);
}

TEST_CASE_FIXTURE(WatchedWorld, "a server that lags or is of an earlier release changes nothing") {
  CHECK(hear(answer(kRootGroup, 2)));
  CHECK(hear(answer(kRootGroup, 0, 1, 0)));
  world->hear_of(Incarnation(1));
  CHECK(heard.empty());
  world->hear_of(Incarnation(3));
  CHECK((heard == std::vector{WorldChange::kHistory}));
}

}  // namespace
}  // namespace dogfs::nodes
