#include "sim/check/storage/redundancy.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

using metadata::BlockRow;
using placement::NodeState;

// Eight servers in four zones, two each, and a block of rs-2-2 with full redundancy.
struct PlacedBlock {
  PlacedBlock() {
    for (uint32_t i = 1; i <= 8; ++i)
      REQUIRE(map.put({.id = NodeId(i),
                       .kind = placement::NodeKind::kChunk,
                       .name = fmt::format("chunk-{}", i),
                       .store = StoreId(i),
                       .address = fmt::format("chunk-{}:7", i),
                       .zone = fmt::format("zone-{}", i % 4)}));
    row = {.state = metadata::BlockState::kSealed,
           .policy = placement::Policy::parse("rs-2-2").value(),
           .generation = Generation(2),
           .placement_version = PlacementVersion(1),
           .length = 1000,
           .shards = {}};
    for (uint32_t i = 1; i <= 4; ++i) row.shards.push_back({.node = NodeId(i), .durable = true});
  }
  std::string lack() const { return missing_redundancy_of(row, map); }

  placement::ClusterMap map;
  BlockRow row;
};

TEST_CASE("a block with all its shards on live servers in different zones lacks nothing") {
  PlacedBlock scene;
  CHECK_EQ(scene.lack(), "");
  scene.row.state = metadata::BlockState::kGarbage;
  scene.row.shards[0].durable = false;
  CHECK_EQ(scene.lack(), "");
}

TEST_CASE("a shard that is missing, silent, or beside another is told") {
  PlacedBlock scene;
  scene.row.shards[2].durable = false;
  CHECK_EQ(scene.lack(), "has no shard 2");
  scene.row.shards[2].durable = true;
  REQUIRE(scene.map.set_state(NodeId(2), NodeState::kDraining));
  CHECK_EQ(scene.lack(), "has shard 1 on node 2, which is not live");
  scene.row.shards[1].node = NodeId(3);
  CHECK_EQ(scene.lack(), "has two shards on node 3");
}

TEST_CASE("a zone has two shards only while there is no other") {
  PlacedBlock scene;
  scene.row.shards[0].node = NodeId(6);  // in the zone of node 2
  CHECK_EQ(scene.lack(), "has 2 shards in zone zone-2, and 1 would do");
  for (const uint32_t node : {1u, 5u}) REQUIRE(scene.map.set_state(NodeId(node), NodeState::kDead));
  CHECK_EQ(scene.lack(), "");
}

TEST_CASE("a zone counts only if it has room for a shard of this block") {
  constexpr uint64_t kDiskBytes = 10'000'000;
  PlacedBlock scene;
  scene.row.length = 2'000'000;
  scene.row.shards[0].node = NodeId(6);
  const auto lack_with_free = [&](uint64_t bytes) {
    for (const uint32_t node : {1u, 5u})
      REQUIRE(scene.map.set_space(NodeId(node), kDiskBytes, kDiskBytes - bytes));
    return scene.lack();
  };
  CHECK_EQ(lack_with_free(900'000), "");
  CHECK_EQ(lack_with_free(1'300'000), "");  // may be too little space if the map is stale
  CHECK_EQ(lack_with_free(1'450'000), "has 2 shards in zone zone-2, and 1 would do");
  scene.row.length = 1000;
  CHECK_EQ(lack_with_free(900'000), "has 2 shards in zone zone-2, and 1 would do");
}

}  // namespace
}  // namespace dogfs::sim
