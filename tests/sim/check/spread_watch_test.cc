// Tests the check that shards are spread over zones and machines, on hand-made and real placements.
#include "sim/check/storage/spread_watch.h"

#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

#include "core/base/random.h"
#include "core/placement/placement.h"
#include "core/placement/policy.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Servers 1 to 4 are in zone a, two on each machine; 5 and 6 in zone b, and 6 is full.
placement::ClusterMap two_zones_of_servers() {
  constexpr uint64_t kCapacity = uint64_t{1} << 30;
  placement::MapChanges all;
  all.full = true;
  all.version = MapVersion(1);
  for (uint32_t i = 1; i <= 6; ++i)
    all.nodes.push_back({.id = NodeId(i),
                         .name = fmt::format("chunk-{}", i),
                         .address = fmt::format("machine-{}:{}", (i + 1) / 2, 7000 + i),
                         .zone = i <= 4 ? "a" : "b",
                         .capacity_bytes = kCapacity,
                         .used_bytes = i == 6 ? kCapacity : 0});
  placement::ClusterMap map;
  map.merge(std::move(all));
  return map;
}

bool is_spread(std::initializer_list<uint32_t> servers, PlacementEvent placing = {}) {
  for (const uint32_t server : servers) placing.servers.emplace_back(server);
  Violations violations;
  SpreadWatch(violations).check_placement(placing, two_zones_of_servers());
  return violations.empty();
}

TEST_CASE("a new block is spread over servers, machines and zones") {
  CHECK(is_spread({1, 3, 5}));
  CHECK_FALSE(is_spread({1, 5, 5}));
  CHECK_FALSE(is_spread({1, 2, 5}));
  CHECK_FALSE(is_spread({1, 3}));
}

TEST_CASE("the spread of a new block counts only servers that could take a shard") {
  CHECK(is_spread({1, 2, 3, 5}));
  CHECK(is_spread({1, 3}, {.avoid = {NodeId(5)}}));
  CHECK(is_spread({1, 3}, {.in_zone_before = 2}));
}

// Simulated runs cannot cover this, since each of their chunk servers has its own machine.
TEST_CASE("the product spreads new blocks over servers that share machines") {
  const auto policy = placement::Policy::parse("rs-4-2");
  REQUIRE(policy);
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Random random(seed);
    const uint64_t zones = random.below(4);
    const uint64_t machines = random.between(2, 8);
    placement::MapChanges all{.version = MapVersion(1), .full = true};
    for (auto i = static_cast<uint32_t>(random.between(6, 16)); i > 0; --i) {
      const uint64_t machine = random.below(machines);
      all.nodes.push_back({.id = NodeId(i),
                           .name = fmt::format("chunk-{}", i),
                           .address = fmt::format("machine-{}:{}", machine, 7000 + i),
                           .zone = zones == 0 ? "" : std::to_string(machine % zones),
                           .capacity_bytes = random.between(1, 9) << 30});
    }
    placement::ClusterMap map;
    map.merge(std::move(all));
    const auto servers = placement::place_block(placement::WeightedSpread(), map, *policy, seed);
    REQUIRE(servers);
    Violations violations;
    SpreadWatch(violations).check_placement({.servers = *servers}, map);
    CHECK_MESSAGE(violations.empty(), "seed ", seed);
  }
}

}  // namespace
}  // namespace dogfs::sim
