// Several groups on each server, in the simulator: splits, moves, the shared log and heartbeats.
#include "sim/mutants/mutation.h"

#include "tests/replicated_map/map_chaos.h"
#include "tests/replicated_map/map_cluster.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// The simulation has one thread, so ThreadSanitizer has nothing to find.
#if defined(__has_feature) && __has_feature(thread_sanitizer)
constexpr bool kSkipGroups = true;
#else
constexpr bool kSkipGroups = false;
#endif

using Found = std::vector<sim::Violation>;

void expect_none(const Found& violations) {
  for (const auto& violation : violations) FAIL_CHECK(violation.text);
}

void split_at_all_keys(MapCluster& cluster) {
  for (const std::string& key : MapCluster::split_keys()) cluster.groups.want_split(key);
  REQUIRE(cluster.run_until([&] { return cluster.all_vote_everywhere(); }, 30s));
}

MapChaosResult run_with_splits(uint64_t seed) {
  return run_map_chaos({.seed = seed,
                        .lose_disks = seed % 2 == 0,
                        .slow_and_failing = seed % 3 == 0,
                        .splits = true,
                        .snapshot_after_bytes = seed % 4 == 1 ? 1U : 500U});
}

// Server 3 is down from before a split until the parent has compacted the split away. It returns
// when server 1 is down, so the new group needs its vote.
Found miss_a_split() {
  MapCluster cluster({.snapshot_after_bytes = 1, .tail_entries = 1, .splits = true});
  cluster.world.run_for(2s);
  cluster.server(3).power_off();
  cluster.groups.want_split(MapCluster::split_keys().front());
  cluster.world.run_for(10s);
  REQUIRE_EQ(cluster.groups.report(2).groups, 2);
  cluster.server(1).power_off();
  cluster.world.run_for(2s);
  cluster.start(3);
  cluster.world.run_for(5s);
  cluster.judge();
  return cluster.watch.violations().kept();
}

// Avoids new Raft snapshots, so that a leader's snapshot predates a removed replica's tombstone.
MapClusterOptions moving_options(uint64_t seed) {
  return {.seed = seed, .snapshot_after_bytes = limits::kMiB, .splits = true};
}

// Moves two groups off server 3. Returns when that server begins to delete the state of one.
void move_away(MapCluster& cluster) {
  for (const char* key : {"k2", "k4"}) cluster.groups.want_split(key);
  REQUIRE(cluster.run_until([&] { return cluster.all_vote_everywhere(); }, 30s));
  cluster.groups.request_move_away(3);
  REQUIRE(cluster.run_until([&] { return cluster.groups.states_dropped() > 0; }, 30s));
}

bool move_back(MapCluster& cluster) {
  cluster.groups.request_move_back();
  return cluster.run_until([&] { return cluster.all_vote_everywhere(); }, 15s);
}

// Counts the replicas that server 3 deletes if it has rejoined, is cut off, and gets stale reports.
size_t dropped_by_stale_report() {
  MapCluster cluster(moving_options(1));
  move_away(cluster);
  cluster.world.run_for(2s);
  REQUIRE(move_back(cluster));
  const size_t before = cluster.groups.states_dropped();
  cluster.cut_off(3);
  cluster.world.run_for(3s);
  return cluster.groups.states_dropped() - before;
}

TEST_CASE("a group takes its snapshot along and can return, whenever the power fails" *
          doctest::skip(kSkipGroups)) {
  for (int seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    MapCluster cluster(moving_options(static_cast<uint64_t>(seed)));
    move_away(cluster);
    cluster.world.run_for(std::chrono::microseconds(200 << seed));
    cluster.server(3).power_off();
    cluster.start(3);
    cluster.world.run_for(3s);
    CHECK_EQ(cluster.groups.report(3).snapshot_bytes, 0);
    CHECK(cluster.groups.report(2).snapshot_bytes > 0);
    REQUIRE(move_back(cluster));
    cluster.server(1).power_off();  // each commit now needs server 3
    cluster.world.run_for(2s);
    cluster.judge();
    expect_none(cluster.watch.violations().kept());
  }
}

TEST_CASE("old news takes no state from a member that has returned" * doctest::skip(kSkipGroups)) {
  CHECK_EQ(dropped_by_stale_report(), 0);
}

TEST_CASE("groups that split and move keep the map's promises under faults" *
          doctest::skip(kSkipGroups)) {
  uint64_t groups = 0;
  uint64_t acknowledged = 0;
  constexpr uint64_t kSeeds = 12;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    const MapChaosResult result = run_with_splits(seed);
    expect_none(result.violations);
    groups += result.groups;
    acknowledged += result.acknowledged;
  }
  CHECK(groups > 4 * kSeeds);
  CHECK(acknowledged > 100 * kSeeds);
}

TEST_CASE("a member that missed a split helps to elect the new group's leader" *
          doctest::skip(kSkipGroups)) {
  expect_none(miss_a_split());
}

TEST_CASE("idle groups do not hold the shared log" * doctest::skip(kSkipGroups)) {
  MapCluster cluster({.snapshot_after_bytes = 500, .splits = true});
  split_at_all_keys(cluster);
  cluster.world.run_for(120s);  // some fifty segments of entries
  for (int server = 1; server <= MapCluster::kServers; ++server) {
    CHECK(cluster.groups.report(server).log_segments < 16);
    cluster.server(server).power_off();
  }
  for (int server = 1; server <= MapCluster::kServers; ++server) cluster.start(server);
  cluster.judge();
  expect_none(cluster.watch.violations().kept());
}

TEST_CASE("the heartbeats of all groups between two servers share a frame" *
          doctest::skip(kSkipGroups)) {
  MapCluster cluster({.splits = true});
  split_at_all_keys(cluster);
  cluster.judge();  // stops the clients
  const auto frames = [&] {
    uint64_t sum = 0;
    for (int server = 1; server <= MapCluster::kServers; ++server)
      sum += cluster.groups.report(server).frames_sent;
    return sum;
  };
  cluster.world.run_for(1s);
  const uint64_t before = frames();
  constexpr int kTicks = 500;
  cluster.world.run_for(kTicks * RaftHostOptions().tick);
  const uint64_t each_tick = (frames() - before + kTicks / 2) / kTicks;
  // Heartbeats are batched: four frames per tick for each leading server, not 32 for eight groups.
  CHECK(each_tick >= 4);
  CHECK(each_tick <= 4 * MapCluster::kServers);
}

#ifdef DOGFS_MUTANTS

void kill_with_splits(const char* mutant) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    mutation::plant(mutant);
    const Found violations = run_with_splits(seed).violations;
    mutation::plant("");
    if (violations.empty()) continue;
    fmt::print("{} is killed by seed {}, {}: {:.200}\n", mutant, seed,
               sim::oracle_name(violations.front().oracle), violations.front().text);
    expect_none(run_with_splits(seed).violations);
    return;
  }
  FAIL_CHECK(mutant, " lives");
}

TEST_CASE("planted M293: a parent that compacts an unconfirmed split loses the new group") {
  kill_with_splits("M293");
}

TEST_CASE("planted M294: a log that is released without being written again loses entries") {
  kill_with_splits("M294");
}

TEST_CASE("planted M295: without the votes of blank members a new group stays without a leader") {
  mutation::plant("M295");
  const Found violations = miss_a_split();
  mutation::plant("");
  REQUIRE_FALSE(violations.empty());
  CHECK_EQ(violations.front().oracle, sim::Oracle::kLiveness);
}

TEST_CASE("planted M437: a member drops its state on news from before its return") {
  mutation::plant("M437");
  const size_t dropped = dropped_by_stale_report();
  mutation::plant("");
  CHECK(dropped > 0);
}

TEST_CASE("planted M438: without a newer snapshot a group cannot return to a tombstone") {
  MapCluster cluster(moving_options(1));
  move_away(cluster);
  cluster.world.run_for(2s);
  mutation::plant("M438");
  const bool returned = move_back(cluster);
  mutation::plant("");
  CHECK_FALSE(returned);
}

TEST_CASE("planted nothing: three hundred seeds with splits pass") {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    expect_none(run_with_splits(seed).violations);
  }
}

#endif

}  // namespace
}  // namespace dogfs::nodes
