#include "sim/check/storage/stored_shards.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Builds a block that needs two shards, stored on `nodes`. Node 0 stands for a missing shard.
StoredShards block_held_by(std::initializer_list<uint32_t> nodes, uint64_t placement = 1) {
  StoredBlockShards holding{.generation = Generation(1),
                            .placement = PlacementVersion(placement),
                            .needed = 2,
                            .holders = {}};
  for (const uint32_t node : nodes) holding.holders.emplace_back(node);
  return {{BlockId(9), holding}};
}

TEST_CASE("a status is wrong only for a shard that was missing all the time") {
  const auto wrong = [](const StoredShards& before, const StoredShards& after,
                        const std::set<NodeId>& away = {}) {
    Violations violations;
    check_reported_redundancy(held_throughout(before, after, away), violations);
    return violations.count(Oracle::kStatus);
  };
  CHECK_EQ(wrong(block_held_by({1, 0, 3}), block_held_by({1, 0, 3})), 1);
  CHECK_EQ(wrong(block_held_by({1, 2, 3}), block_held_by({1, 2, 3}), {NodeId(2)}), 1);
  CHECK_EQ(wrong(block_held_by({1, 2, 3}), block_held_by({1, 0, 3})), 0);
  CHECK_EQ(wrong(block_held_by({1, 0, 3}), block_held_by({1, 4, 3}, 2)), 0);
}

TEST_CASE("a yes of ok-to-stop is wrong when too few shards would be left") {
  Violations violations;
  check_may_stop(block_held_by({1, 2, 3}), {NodeId(1)}, violations);
  check_may_stop(block_held_by({1, 0, 3}), {NodeId(2)}, violations);
  CHECK(violations.empty());
  check_may_stop(block_held_by({1, 0, 3}), {NodeId(1)}, violations);
  check_called_empty(block_held_by({1, 2, 3}), NodeId(2), violations);
  CHECK_EQ(violations.count(Oracle::kStatus), 2);
}

TEST_CASE("a block stays without a margin only while no server can take a shard") {
  Violations violations;
  check_urgent_repaired(block_held_by({1, 0, 3}), {NodeId(1), NodeId(3)}, violations);
  check_urgent_repaired(block_held_by({1, 0, 3, 4}), {NodeId(5)}, violations);
  CHECK(violations.empty());
  check_urgent_repaired(block_held_by({1, 0, 3}), {NodeId(5)}, violations);
  CHECK_EQ(violations.count(Oracle::kRepairBound), 1);
}

TEST_CASE("a status without a word on zones is wrong when one zone holds too much") {
  placement::ClusterMap map;
  for (uint32_t i = 1; i <= 4; ++i)
    REQUIRE(map.put({.id = NodeId(i),
                     .name = fmt::format("chunk-{}", i),
                     .zone = fmt::format("zone-{}", i % 3)}));
  Violations violations;
  check_called_spread(block_held_by({1, 2, 3}), map, violations);
  CHECK(violations.empty());
  check_called_spread(block_held_by({1, 2, 4}), map, violations);
  CHECK_EQ(violations.count(Oracle::kStatus), 1);
}

}  // namespace
}  // namespace dogfs::sim
