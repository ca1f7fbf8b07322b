#include "core/repair/shard_balancer.h"

#include <algorithm>
#include <set>
#include <string>

#include "core/base/random.h"

#include "tests/doctest.h"

namespace dogfs::repair {
namespace {

using metadata::BlockRow;
using placement::ClusterMap;
using placement::NodeState;

constexpr uint64_t kCapacity = uint64_t{1000} << 20;

// A cluster with blocks, in which moves are made as they are proposed.
struct Servers {
  void add_server(const std::string& zone, uint64_t other_bytes = 0) {
    const NodeId id(static_cast<uint32_t>(map.nodes().size() + 1));
    REQUIRE(map.put({.id = id,
                     .kind = placement::NodeKind::kChunk,
                     .name = fmt::format("chunk-{}", id),
                     .store = StoreId(id.value),
                     .address = fmt::format("chunk-{}:7", id),
                     .zone = zone}));
    space[id] = {.capacity_bytes = kCapacity, .used_bytes = other_bytes};
  }
  void add_block(const std::vector<uint32_t>& nodes, uint64_t shard_bytes) {
    BlockRow row{.state = metadata::BlockState::kSealed,
                 .policy = placement::Policy::parse("rs-2-2").value(),
                 .generation = Generation(1),
                 .placement_version = PlacementVersion(1),
                 .length = 2 * shard_bytes,
                 .shards = {}};
    for (const uint32_t node : nodes) {
      row.shards.push_back({.node = NodeId(node), .durable = true, .checksum = 1});
      space[NodeId(node)].used_bytes += shard_bytes;
    }
    blocks.push_back(row);
  }
  // Runs one balancing pass over all blocks. Returns the number of moves.
  size_t look(uint32_t apart_percent) {
    ShardBalancer balance(map, space, apart_percent);
    size_t moves = 0;
    for (BlockRow& row : blocks) {
      const auto move = balance.move_for(row);
      if (!move) continue;
      ++moves;
      CHECK(can_move(row, *move, map));
      auto& shard = row.shards[move->index];
      space[shard.node].used_bytes -= row.length / 2;
      space[move->node].used_bytes += row.length / 2;
      shard.node = move->node;
    }
    return moves;
  }
  uint64_t used_percent(uint32_t node) const {
    return space.at(NodeId(node)).used_bytes * 100 / kCapacity;
  }

  ClusterMap map;
  std::map<NodeId, ServerSpace> space;
  std::vector<BlockRow> blocks;
};

TEST_CASE("a new server fills until it is nearly as full as the others, and no further") {
  Servers scene;
  for (int i = 0; i < 4; ++i) scene.add_server("");
  for (int i = 0; i < 50; ++i) scene.add_block({1, 2, 3, 4}, kCapacity / 100);
  CHECK_EQ(scene.look(10), 0);
  scene.add_server("");
  CHECK_EQ(scene.look(0), 0);
  CHECK_GT(scene.look(10), 0);
  CHECK_EQ(scene.look(10), 0);
  CHECK_GE(scene.used_percent(5), 30);
  for (uint32_t node = 1; node <= 4; ++node) {
    CHECK_LE(scene.used_percent(node), 45);
    CHECK_GE(scene.used_percent(node), scene.used_percent(5));
  }
}

TEST_CASE("shards move to a slow server only to make a block safer") {
  Servers scene;
  for (const char* zone : {"a", "a", "b", "b", "c"}) scene.add_server(zone);
  for (int i = 0; i < 50; ++i) scene.add_block({1, 2, 3, 4}, kCapacity / 100);
  REQUIRE(scene.map.set_slow(NodeId(5), placement::Slowness::kDisks));
  CHECK_EQ(scene.look(10), 0);
  scene.add_server("d");
  CHECK_EQ(scene.look(0), 50);
  CHECK_EQ(scene.used_percent(5), 0);
  CHECK_EQ(scene.look(0), 50);
  CHECK_GT(scene.used_percent(5), 0);
}

TEST_CASE("a new server fills from its own zone when every zone has a shard of each block") {
  Servers scene;
  for (const char* zone : {"a", "b", "c", "d"}) scene.add_server(zone);
  for (int i = 0; i < 50; ++i) scene.add_block({1, 2, 3, 4}, kCapacity / 100);
  scene.add_server("c");
  CHECK_GT(scene.look(10), 0);
  CHECK_EQ(scene.look(10), 0);
  CHECK_GE(scene.used_percent(5), 20);
  CHECK_EQ(scene.space.at(NodeId(1)).used_bytes, kCapacity / 100 * 50);
}

TEST_CASE("shards leave a zone that has more of a block than another would") {
  Servers scene;
  for (const char* zone : {"a", "a", "a", "b", "b", "c"}) scene.add_server(zone);
  scene.add_block({1, 2, 3, 4}, 1000);
  CHECK_EQ(scene.look(0), 1);
  CHECK_EQ(scene.look(0), 0);
  CHECK_EQ(std::ranges::count(scene.blocks[0].shards, NodeId(6), &metadata::ShardRow::node), 1);
}

TEST_CASE("a block is spread to a zone whose only server is nearly full, but not to a full one") {
  Servers scene;
  for (const char* zone : {"a", "a", "a", "b", "c"}) scene.add_server(zone);
  scene.add_block({1, 2, 3, 4}, kCapacity / 1000);
  scene.space[NodeId(5)].used_bytes = kCapacity;
  CHECK_EQ(scene.look(0), 0);
  scene.space[NodeId(5)].used_bytes = kCapacity - kCapacity / 100;
  CHECK_EQ(scene.look(0), 0);  // moves may not use the space reserved for compaction
  scene.space[NodeId(5)].used_bytes = kCapacity - kCapacity / 25;
  CHECK_EQ(scene.look(0), 1);
}

TEST_CASE("nothing moves from or to a server that is not live, or is not known to have room") {
  Servers scene;
  for (int i = 0; i < 5; ++i) scene.add_server("");
  for (int i = 0; i < 50; ++i) scene.add_block({1, 2, 3, 4}, kCapacity / 100);
  REQUIRE(scene.map.set_state(NodeId(5), NodeState::kSuspect));
  CHECK_EQ(scene.look(10), 0);
  REQUIRE(scene.map.set_state(NodeId(5), NodeState::kLive));
  scene.space.erase(NodeId(5));
  CHECK_EQ(scene.look(10), 0);
  scene.space[NodeId(5)] = {.capacity_bytes = kCapacity, .used_bytes = 0};
  REQUIRE(scene.map.set_state(NodeId(1), NodeState::kDraining));
  CHECK_EQ(scene.look(10), 0);
}

TEST_CASE("any cluster comes to rest, spread and level") {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    Servers scene;
    const uint64_t zones = random.between(1, 6);
    const auto servers = static_cast<uint32_t>(random.between(5, 14));
    for (uint32_t i = 0; i < servers; ++i)
      scene.add_server(fmt::format("zone-{}", random.below(zones)),
                       random.below(4) * kCapacity / 10);
    for (int i = 0; i < 60; ++i) {
      std::vector<uint32_t> nodes;
      while (nodes.size() < 4) {
        const auto node = static_cast<uint32_t>(random.between(1, servers));
        if (std::ranges::count(nodes, node) == 0) nodes.push_back(node);
      }
      scene.add_block(nodes, random.below(kCapacity / 100));
    }
    int looks = 0;
    while (scene.look(10) > 0) REQUIRE(++looks < 50);
    for (const BlockRow& row : scene.blocks) {
      std::set<NodeId> holders;
      for (const auto& shard : row.shards) holders.insert(shard.node);
      CHECK_EQ(holders.size(), 4);
    }
  }
}

TEST_CASE("moves come to an end, whatever the sizes of shards and disks") {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    Servers scene;
    for (uint32_t i = 1; i <= 6; ++i) {
      scene.add_server("");
      scene.space[NodeId(i)].capacity_bytes = kCapacity * random.between(1, 3);
    }
    for (uint64_t i = random.between(1, 3); i > 0; --i)
      scene.add_block({1, 2, 3, 4}, kCapacity / 100 * random.between(1, 30));
    int looks = 0;
    while (looks < 30 && scene.look(10) > 0) ++looks;
    CHECK_LT(looks, 30);
  }
}

TEST_CASE("no shard moves to a full server, though its zone has none") {
  Servers scene;
  for (const char* zone : {"a", "a", "b", "b"}) scene.add_server(zone);
  scene.add_server("c", kCapacity - 1000);
  scene.add_block({1, 2, 3, 4}, 1 << 20);
  CHECK_EQ(scene.look(10), 0);
  scene.space[NodeId(5)].used_bytes = 0;
  CHECK_EQ(scene.look(10), 1);
}

}  // namespace
}  // namespace dogfs::repair
