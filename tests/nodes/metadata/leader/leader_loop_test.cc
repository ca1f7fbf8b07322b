// The driver of a leader's loops.
#include "nodes/metadata/leader/leader_loop.h"

#include <type_traits>
#include <vector>

#include "tests/nodes/metadata/leader/lone_leader.h"

#include "tests/doctest.h"

namespace dogfs::nodes::lone_leader {
namespace {

// Notes how many chunk servers each turn finds in the state.
class ServerCountingLoop final : public LeaderLoop {
 public:
  ServerCountingLoop(Env& env, MetadataGroup& group, std::vector<size_t>& counts)
      : LeaderLoop(env, group), counts_(counts) {}

 private:
  void renew_state() override {}
  Task<> turn(Term) override {
    counts_.push_back(current().state().cluster_map().nodes().size());
    co_return;
  }
  Duration pause() const override { return 1s; }

  std::vector<size_t>& counts_;
};

Task<> register_three_servers(Leader& leader) { co_await with_servers(leader, 3); }

Task<> serve_raft(RaftServer& raft) { CHECK((co_await raft.run()).has_value()); }

Task<> count_servers_after_restart(Env& env, std::vector<size_t>& counts) {
  MetadataState state(nullptr, metadata::newest_cluster_version(), metadata::kRowsPerTurn);
  auto raft = co_await RaftServer::open(env, group_of_one(), state);
  REQUIRE(raft.has_value());
  MetadataGroup group(env, (*raft)->host(), state);
  ServerCountingLoop loop(env, group, counts);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(serve_raft(**raft));
    return loop.run();
  });
}

template <class Group>
concept ShowsRows = requires(Group& group) { group.state(); };
template <class Group>
concept Proposes = requires(Group& group) { group.propose(metadata::Operation()); };

TEST_CASE("a loop has no rows, and nobody proposes, without the proof of a current state") {
  CHECK((ShowsRows<CurrentState> && Proposes<CurrentState>));
  CHECK_FALSE((ShowsRows<GroupContext> || Proposes<GroupContext> || Proposes<MetadataGroup>));
  CHECK_FALSE((std::is_constructible_v<CurrentState, MetadataGroup&>));
}

TEST_CASE("a restarted leader applies its whole log before the first turn of a loop") {
  bool finished = false;
  std::vector<size_t> counts;
  sim::World world(7);
  sim::Host& host = world.add_host("meta-1", {});
  host.set_main([&](Env& env) { return leader_main(env, register_three_servers, 5s, finished); });
  host.boot();
  world.run_for(10s);
  REQUIRE(finished);

  host.power_off();
  host.set_main([&](Env& env) { return count_servers_after_restart(env, counts); });
  host.boot();
  world.run_for(10s);
  REQUIRE_FALSE(counts.empty());
  CHECK_EQ(counts.front(), 3U);
}

}  // namespace
}  // namespace dogfs::nodes::lone_leader
