// Whole metadata servers on low-bandwidth links, and at new addresses.

#include <array>
#include <string>

#include "nodes/metadata/raft/peer_traffic.h"

#include "tests/nodes/metadata/group_stage.h"

namespace dogfs::nodes {
namespace {

TEST_CASE("the groups of a server share the measured rate of a link") {
  const Instant now = Instant() + 1h;
  PeerTraffic traffic;
  traffic.measured({.round_trip = 90ms, .round_trip_min = 20ms, .send_rate = 200'000}, now);
  CHECK_EQ(traffic.link(20ms).round_trip, 4);
  CHECK_EQ(traffic.link(20ms).bytes_in_flight, 128 * limits::kKiB);
  CHECK_EQ(traffic.piece_bytes(), 64 * limits::kKiB);
  traffic.measured({.send_rate = 20'000'000}, now);
  const size_t alone = traffic.link(20ms).bytes_in_flight;
  for (uint32_t group = 0; group < 4; ++group) traffic.sent(GroupId(group), limits::kMiB, now);
  CHECK_EQ(traffic.link(20ms).bytes_in_flight, alone / 4);
  traffic.measured({.send_rate = 20'000'000}, now + 10s);
  CHECK_EQ(traffic.link(20ms).bytes_in_flight, alone);
}

TEST_CASE("heartbeats overtake bulk data that moves, and do not hide bulk data that is stuck") {
  const Instant now = Instant() + 1h;
  PeerTraffic traffic;
  traffic.sent(kRootGroup, 200, now);
  CHECK_FALSE(traffic.may_delay_heartbeats(now));
  traffic.sent(kRootGroup, limits::kMiB, now);
  CHECK(traffic.may_delay_heartbeats(now));
  CHECK_FALSE(traffic.may_delay_heartbeats(now + 4s));
  traffic.measured({.delivered = now + 4s}, now + 4s);
  CHECK(traffic.may_delay_heartbeats(now + 4s));
}

Address moved_address(uint32_t number) { return {name_of(number), 7002}; }

// Each server is told only where meta-1 is now.
void restart_at_new_address(Stage& stage, uint32_t number) {
  MetadataNodeOptions options = options_of(number, false);
  options.listen = moved_address(number);
  options.raft.peers.clear();
  options.raft.seeds = {moved_address(1)};
  stage.server(number).set_main([options](Env& env) { return serve(env, options); });
  stage.server(number).boot();
}

Task<> await_moved_group(Stage& stage, GroupAdmin& admin) {
  const auto has_moved = [](const GroupMember& member) {
    return member.heard && member.address == moved_address(member.node.value).to_string();
  };
  for (;; co_await stage.env->sleep(200ms))
    if (const auto view = co_await admin.view();
        view && std::ranges::count_if(view->members, has_moved) == 2)
      co_return;
}

// Meta-1 has the shorter log, so meta-2 must lead, and has to learn where meta-1 is.
Task<> move_a_majority(Stage& stage) {
  co_await stage.settled({1, 2, 3});
  co_await stage.env->sleep(2s);
  stage.server(1).crash();
  co_await stage.must_work("/kept");
  stage.server(2).crash();
  stage.server(3).crash();
  co_await stage.env->sleep(1s);
  for (const uint32_t number : std::array{1U, 2U}) restart_at_new_address(stage, number);
  GroupAdmin admin(*stage.env, {moved_address(1)}, kCluster);
  co_await nursery(*stage.env, [&](Nursery& children) {
    children.spawn(admin.run());
    return await_moved_group(stage, admin);
  });
}

TEST_CASE("members that all return at new addresses find each other through one of them") {
  Stage().play(move_a_majority, 30s);
}

// The operator asks very often, and so meets the leader before it has applied its log.
Task<> ask_first_leader_after_restart(Stage& stage) {
  co_await stage.settled({1, 2, 3});
  for (int restart = 0; restart < 5; ++restart) {
    for (uint32_t number = 1; number <= kFirstServers; ++number) {
      stage.server(number).crash();
      stage.start(number);
    }
    auto view = co_await stage.admin->view();
    for (; !view; view = co_await stage.admin->view()) co_await stage.env->sleep(100us);
    for (const GroupMember& member : view->members)
      CHECK_EQ(member.name, name_of(member.node.value));
  }
}

TEST_CASE("a leader names the members at once after all servers have restarted") {
  Stage().play(ask_first_leader_after_restart);
}

}  // namespace
}  // namespace dogfs::nodes
