// Tests the leader's own operations while all commands are held back, in a one-server group.
#include "core/env/nursery.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/metadata/raft/raft_server.h"
#include "nodes/metadata/state/metadata_group.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

Task<> serve_held_group(RaftServer& raft) { (void)co_await raft.run(); }

Task<> propose_under_hold(Env& env, MetadataGroup& group, Duration due_for, int& entries) {
  co_await group.leadership();
  const auto current = co_await group.read_barrier();
  REQUIRE(current.has_value());
  const LogIndex before = group.host().applied();
  const Instant end = env.now() + due_for;
  group.holds().place({}, {});
  (void)co_await current->propose(metadata::ExpireSession{ClientId(1), Epoch(1)},
                                  [&] { return env.now() < end; });
  entries = static_cast<int>(group.host().applied().value - before.value);
}

Task<> held_group_main(Env& env, Duration due_for, int& entries) {
  RaftServerOptions options;
  options.node = NodeId(1);
  options.cluster = ClusterId(5);
  options.bootstrap = Bootstrap{StoreId(101), {{NodeId(1), StoreId(101)}}};
  MetadataState state(nullptr, metadata::newest_cluster_version(), metadata::kRowsPerTurn);
  const auto raft = co_await RaftServer::open(env, options, state);
  REQUIRE(raft.has_value());
  MetadataGroup group(env, (*raft)->host(), state);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(serve_held_group(**raft));
    return propose_under_hold(env, group, due_for, entries);
  });
}

int entries_after_hold(Duration due_for) {
  int entries = -1;
  sim::World world(7);
  sim::Host& host = world.add_host("meta-1", {});
  host.set_main([&](Env& env) { return held_group_main(env, due_for, entries); });
  host.boot();
  world.run_for(10s);
  return entries;
}

TEST_CASE("a held operation of the leader is logged only if it is still due") {
  CHECK_EQ(entries_after_hold(WriteHolds::kLease * 2), 1);
  CHECK_EQ(entries_after_hold(WriteHolds::kLease / 2), 0);
}

}  // namespace
}  // namespace dogfs::nodes
