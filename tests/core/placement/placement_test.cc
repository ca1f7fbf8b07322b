#include "core/placement/placement.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include <rapidcheck.h>

#include "core/base/limits.h"
#include "core/base/random.h"
#include "core/placement/failure_domains.h"

#include "tests/doctest.h"

namespace dogfs::placement {
namespace {

ClusterMap cluster(uint32_t servers, uint32_t zones = 0) {
  ClusterMap map;
  for (uint32_t id = 1; id <= servers; ++id) {
    const Node node{.id = NodeId(id),
                    .kind = NodeKind::kChunk,
                    .name = fmt::format("chunk-{}", id),
                    .store = StoreId(id),
                    .address = fmt::format("127.0.0.1:{}", 7000 + id),
                    .zone = zones == 0 ? "" : fmt::format("rack-{}", id % zones),
                    .disks = 1,
                    .capacity_bytes = 10 * limits::kGiB,
                    .used_bytes = 0,
                    .state = NodeState::kLive,
                    .changed = {}};
    REQUIRE(map.put(node).has_value());
  }
  return map;
}

void kill(ClusterMap& map, uint32_t id) {
  REQUIRE(map.set_state(NodeId(id), NodeState::kDead).has_value());
}

Policy policy(const char* text) { return Policy::parse(text).value(); }

// The shards of an rs-4-2 block that go to the slow servers, as digits; the same for many seeds.
// An unplaced shard is a dash.
std::string shards_on_slow(ClusterMap map, const std::set<uint32_t>& slow) {
  for (const uint32_t id : slow) REQUIRE(map.set_slow(NodeId(id), Slowness::kDisks).has_value());
  std::set<std::string> outcomes;
  for (uint64_t seed = 0; seed < 50; ++seed) {
    const auto servers = place_block(WeightedSpread(), map, policy("rs-4-2"), seed).value();
    std::string digits;
    for (size_t i = 0; i < servers.size(); ++i) {
      if (slow.contains(servers[i].value)) digits += std::to_string(i);
      if (!servers[i]) digits += '-';
    }
    outcomes.insert(digits);
  }
  REQUIRE_EQ(outcomes.size(), 1u);
  return *outcomes.begin();
}

TEST_CASE(
    "slow servers get shards only where the policy or the spread needs them, and then parity") {
  CHECK_EQ(shards_on_slow(cluster(9), {1, 2, 3}), "");
  CHECK_EQ(shards_on_slow(cluster(7), {1, 2}), "-");
  CHECK_EQ(shards_on_slow(cluster(6), {1}), "-");
  CHECK_EQ(shards_on_slow(cluster(6), {1, 2}), "4-");
  CHECK_EQ(shards_on_slow(cluster(6, 3), {1}), "-");
  CHECK_EQ(shards_on_slow(cluster(6, 4), {3}), "5");  // alone in its zone
  CHECK_EQ(shards_on_slow(cluster(9, 3), {1, 2}), "");
  CHECK_EQ(shards_on_slow(cluster(9, 3), {1, 4}), "5");  // both in one zone
  CHECK_EQ(shards_on_slow(cluster(8, 4), {1, 5}), "");   // three zones hold two each, as four would
}

TEST_CASE("six servers and rs-4-2: one dead leaves a degraded block, two dead refuse") {
  auto map = cluster(6);
  const auto full = place_block(WeightedSpread(), map, policy("rs-4-2"), 1);
  REQUIRE(full.has_value());
  CHECK_EQ(std::ranges::count(*full, NodeId(0)), 0);

  kill(map, 2);
  const auto degraded = place_block(WeightedSpread(), map, policy("rs-4-2"), 1);
  REQUIRE(degraded.has_value());
  CHECK_EQ(degraded->size(), 6u);
  CHECK_EQ(std::ranges::count(*degraded, NodeId(0)), 1);
  CHECK_EQ(degraded->back(), NodeId(0));

  kill(map, 5);
  const auto refused = place_block(WeightedSpread(), map, policy("rs-4-2"), 1);
  REQUIRE_FALSE(refused.has_value());
  CHECK_EQ(refused.error().code, Code::kUnavailable);
  CHECK_NE(refused.error().message.find("5 needed and 4 live"), std::string::npos);
}

TEST_CASE("eight servers and rs-4-2 write at full width with two dead") {
  auto map = cluster(8);
  kill(map, 1);
  kill(map, 8);
  const auto placed = place_block(WeightedSpread(), map, policy("rs-4-2"), 3);
  REQUIRE(placed.has_value());
  CHECK_EQ(std::ranges::count(*placed, NodeId(0)), 0);
}

TEST_CASE("a policy wider than the cluster is refused for good, dead servers or not") {
  auto map = cluster(5);
  const auto error = check_fits(map, policy("rs-4-2")).error();
  CHECK_EQ(error.code, Code::kPrecondition);
  CHECK_NE(error.message.find("too small for rs-4-2"), std::string::npos);
  CHECK_EQ(place_block(WeightedSpread(), map, policy("rs-4-2"), 1).error().code,
           Code::kPrecondition);
  map = cluster(6);
  kill(map, 1);
  CHECK(check_fits(map, policy("rs-4-2")).has_value());
  REQUIRE(map.set_state(NodeId(1), NodeState::kGone).has_value());
  CHECK_EQ(check_fits(map, policy("rs-4-2")).error().code, Code::kPrecondition);
}

TEST_CASE("only live chunk servers that are not excluded are chosen, each once") {
  CHECK(rc::check([] {
    Random random(*rc::gen::arbitrary<uint64_t>());
    auto map = cluster(static_cast<uint32_t>(random.between(1, 20)),
                       static_cast<uint32_t>(random.below(5)));
    std::set<NodeId> allowed;
    Choice choice{.count = static_cast<uint32_t>(random.between(1, 12)),
                  .exclude = {},
                  .seed = random.next()};
    for (const auto& [id, node] : ClusterMap(map).nodes()) {
      const auto state = static_cast<NodeState>(random.chance(1, 2) ? 1 : random.between(1, 5));
      RC_ASSERT(map.set_state(id, state).has_value());
      const bool excluded = random.chance(1, 4);
      if (excluded) choice.exclude.push_back(id);
      if (!excluded && state == NodeState::kLive) allowed.insert(id);
    }
    const WeightedSpread spread;
    const FirstHealthy first;
    for (const Strategy* strategy :
         {static_cast<const Strategy*>(&spread), static_cast<const Strategy*>(&first)}) {
      const auto chosen = strategy->choose(map, choice);
      const std::set<NodeId> distinct(chosen.begin(), chosen.end());
      RC_ASSERT(distinct.size() == chosen.size());
      RC_ASSERT(std::ranges::includes(allowed, distinct));
      RC_ASSERT(chosen.size() == std::min<size_t>(choice.count, allowed.size()));
      RC_ASSERT(strategy->choose(map, choice) == chosen);
    }
  }));
}

TEST_CASE("shards spread over zones as evenly as the servers allow") {
  const auto map = cluster(9, 3);
  for (uint64_t seed = 0; seed < 200; ++seed) {
    std::map<std::string, int> shards;
    for (const NodeId id :
         WeightedSpread().choose(map, {.count = 6, .exclude = {}, .seed = seed})) {
      ++shards[map.find(id)->zone];
    }
    CHECK_EQ(shards.size(), 3u);
    for (const auto& [zone, count] : shards) CHECK_EQ(count, 2);
  }
}

TEST_CASE("a replacement shuns the zones that the block is in already") {
  const auto map = cluster(9, 3);  // zones: id % 3
  const Choice choice{
      .count = 1, .exclude = {NodeId(1), NodeId(4), NodeId(2), NodeId(5), NodeId(3)}, .seed = 7};
  for (uint64_t seed = 0; seed < 50; ++seed) {
    Choice next = choice;
    next.seed = seed;
    const auto chosen = WeightedSpread().choose(map, next);
    REQUIRE_EQ(chosen.size(), 1u);
    CHECK_EQ(map.find(chosen[0])->zone, "rack-0");
  }
}

TEST_CASE("a server with more free space gets more blocks") {
  auto map = cluster(4);
  REQUIRE(map.set_space(NodeId(1), 10 * limits::kGiB, 9 * limits::kGiB).has_value());
  std::map<NodeId, int> blocks;
  for (uint64_t seed = 0; seed < 4000; ++seed) {
    ++blocks[WeightedSpread().choose(map, {.count = 1, .exclude = {}, .seed = seed})[0]];
  }
  // Weights 1 : 10 : 10 : 10 of 4000 draws.
  CHECK_GT(blocks[NodeId(1)], 60);
  CHECK_LT(blocks[NodeId(1)], 220);
  for (uint32_t id = 2; id <= 4; ++id) {
    CHECK_GT(blocks[NodeId(id)], 1100);
    CHECK_LT(blocks[NodeId(id)], 1500);
  }
}

// Two servers without a zone on each machine.
ClusterMap on_machines(uint32_t machines) {
  ClusterMap map = cluster(2 * machines);
  for (auto [id, node] : std::map(map.nodes())) {
    node.address = fmt::format("{}-{}:{}", id.value % 2 == 0 ? "HOST" : "host", (id.value + 1) / 2,
                               7000 + id.value);
    REQUIRE(map.put(node).has_value());
  }
  return map;
}

TEST_CASE("servers of one machine share a failure domain, unless all do or zones say otherwise") {
  ClusterMap map = on_machines(3);
  const auto machines_of = [&](const Strategy& strategy, uint64_t seed) {
    std::set<uint32_t> machines;
    const auto chosen = place_block(strategy, map, policy("rs-2-1"), seed);
    for (const NodeId node : chosen.value()) machines.insert((node.value + 1) / 2);
    return machines.size();
  };
  size_t fewest_before = 3;
  for (uint64_t seed = 0; seed < 100; ++seed) {
    CHECK_EQ(machines_of(WeightedSpread(), seed), 3);
    fewest_before = std::min(fewest_before, machines_of(WeightedSpread(Rules::kZonesOnly), seed));
  }
  CHECK_EQ(fewest_before, 2);
  CHECK_EQ(FailureDomains(map).name(FailureDomains(map).of(NodeId(2))), "machine host-1");

  Node zoned = *map.find(NodeId(2));
  zoned.zone = "cellar";
  REQUIRE(map.put(zoned).has_value());
  CHECK_EQ(FailureDomains(map).name(FailureDomains(map).of(NodeId(1))), "zone cellar");
  for (auto [id, node] : std::map(map.nodes())) {
    node.zone = "cellar";
    REQUIRE(map.put(node).has_value());
  }
  for (uint64_t seed = 0; seed < 100; ++seed) CHECK_EQ(machines_of(WeightedSpread(), seed), 3);
  CHECK(FailureDomains(cluster(6)).is_single_machine());
  CHECK_EQ(FailureDomains(cluster(6)).count(), 6);
}

TEST_CASE("a full server is chosen last, also when it is alone in its zone") {
  ClusterMap map = cluster(4, 3);
  REQUIRE(map.set_space(NodeId(2), 10 * limits::kMiB, 9 * limits::kMiB).has_value());
  const NewBlock block{.seed = 1, .bytes = 4 * limits::kMiB};
  for (const StrategyKind kind : {StrategyKind::kWeightedSpread, StrategyKind::kFirstHealthy}) {
    const auto shards_on_it = [&](const char* text, Rules rules) {
      return std::ranges::count(
          place_block(strategy_of(kind, rules), map, policy(text), block).value(), NodeId(2));
    };
    CHECK_EQ(shards_on_it("rs-2-1", Rules::kMachinesAndRoom), 0);
    CHECK_EQ(shards_on_it("rs-2-2", Rules::kMachinesAndRoom), 1);
    CHECK_EQ(shards_on_it("rs-2-1", Rules::kZonesOnly), 1);  // as old logs were applied
  }
}

TEST_CASE("blocks that are placed together do not overfill a server") {
  ClusterMap map = cluster(4, 3);
  REQUIRE(map.set_space(NodeId(2), 10 * limits::kMiB, 0).has_value());
  Planned planned;
  for (uint64_t seed = 0; seed < 20; ++seed)
    REQUIRE(place_block(WeightedSpread(), map, policy("rs-2-1"),
                        {.seed = seed, .bytes = 4 * limits::kMiB, .planned = &planned})
                .has_value());
  CHECK_GT(planned[NodeId(2)], 0);
  CHECK_LT(planned[NodeId(2)], 10 * limits::kMiB);
}

}  // namespace
}  // namespace dogfs::placement
