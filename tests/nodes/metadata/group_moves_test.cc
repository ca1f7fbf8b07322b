// Groups move although they have no leader, or a leader that has left the cluster.
#include <cstdint>

#include "nodes/client/admin/group_steps.h"
#include "sim/mutants/mutation.h"

#include "tests/nodes/metadata/group_stage.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

Task<> move_without_leader(Stage& stage) {
  Env& env = *stage.env;
  GroupAdmin& admin = *stage.admin;
  stage.start(4);
  stage.start(5);
  const GroupView root = co_await stage.settled({1, 2, 3, 4, 5});
  const GroupsChange split{.action = GroupsChange::Action::kSplit, .into = 2};
  REQUIRE((co_await split_groups(env, admin, split, [](const auto&) {})).has_value());
  GroupsChange move{.action = GroupsChange::Action::kMove, .group = GroupId(32768)};
  for (uint32_t number = 1; move.servers.size() < 3; ++number)
    if (number != root.leader.value) move.servers.push_back(name_of(number));
  REQUIRE((co_await change_groups_patiently(env, admin, move)).has_value());
  co_await env.sleep(5s);

  for (const bool has_majority : {true, false}) {
    const auto view = co_await admin.change_groups({});
    REQUIRE(view.has_value());
    stage.world.host(view->groups.back().leader_name()).power_off();
    const auto moved = co_await change_groups_patiently(env, admin, move);
    CHECK_EQ(moved.has_value(), has_majority);
    if (moved) continue;
    CHECK_EQ(moved.error().code, Code::kPrecondition);
    co_return;
  }
}

TEST_CASE("a move waits for its group's election, and is refused only without a majority") {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    // With this tick, an election takes longer than a request for a group's status.
    Stage(seed, nullptr, [](RaftServerOptions& options) {
      options.tick = 100ms;
    }).play(move_without_leader);
  }
}

template <bool kMovesAway>
Task<> restart_removed_member(Stage& stage) {
  Env& env = *stage.env;
  GroupAdmin& admin = *stage.admin;
  const GroupsChange split{.action = GroupsChange::Action::kSplit, .into = 2};
  co_await stage.settled({1, 2, 3});
  REQUIRE((co_await split_groups(env, admin, split, [](const auto&) {})).has_value());
  stage.start(4);
  stage.start(5);
  co_await stage.settled({1, 2, 3, 4, 5});
  const GroupsChange move{.action = GroupsChange::Action::kMove,
                          .group = GroupId(32768),
                          .servers = {name_of(1), name_of(2), name_of(3)}};
  REQUIRE((co_await change_groups_patiently(env, admin, move)).has_value());
  co_await env.sleep(2s);
  co_await stage.settled({1, 2, 3, 4, 5});
  REQUIRE((co_await admin.change({.remove = name_of(3)})).has_value());
  co_await env.sleep(10ms);
  // The group has not moved yet, and needs server 3 for its election.
  for (uint32_t number = 1; number <= 3; ++number) stage.server(number).power_off();
  stage.start(3);
  co_await env.sleep(1s);
  stage.start(1);
  co_await env.sleep(20s);
  const auto view = co_await admin.change_groups({});
  REQUIRE(view.has_value());
  const auto& group = view->groups.back();
  CHECK_EQ(group.available, kMovesAway);
  CHECK_EQ(std::ranges::count(group.voters, NodeId(3), &proto::GroupVoter::node) == 0, kMovesAway);
}

TEST_CASE("a group moves away from a removed server that leads it after a restart") {
  // Without a snapshot, that server has no state of the root group.
  const auto tune = [](RaftServerOptions& options) { options.snapshot_after_bytes = limits::kMiB; };
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    Stage(seed, nullptr, tune).play(restart_removed_member<true>);
  }
#ifdef DOGFS_MUTANTS
  mutation::plant("M9221");
  Stage(1, nullptr, tune).play(restart_removed_member<false>);
  mutation::plant("");
#endif
}

}  // namespace
}  // namespace dogfs::nodes
