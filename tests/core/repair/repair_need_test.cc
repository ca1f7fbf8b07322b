#include "core/repair/repair_need.h"

#include <set>
#include <string>

#include "tests/doctest.h"

namespace dogfs::repair {
namespace {

using metadata::BlockRow;
using metadata::BlockState;
using placement::ClusterMap;
using placement::NodeState;

// Ten live servers in five zones, two each, and a block of rs-4-2 on the first six.
struct NeedFixture {
  explicit NeedFixture(const char* policy = "rs-4-2") {
    for (uint32_t i = 1; i <= 10; ++i)
      REQUIRE(map.put({.id = NodeId(i),
                       .kind = placement::NodeKind::kChunk,
                       .name = fmt::format("chunk-{}", i),
                       .store = StoreId(i),
                       .address = fmt::format("chunk-{}:7", i),
                       .zone = fmt::format("zone-{}", (i + 1) / 2),
                       .disks = 1,
                       .capacity_bytes = 1 << 30,
                       .used_bytes = 0}));
    row = {.state = BlockState::kSealed,
           .policy = placement::Policy::parse(policy).value(),
           .generation = Generation(1),
           .placement_version = PlacementVersion(1),
           .length = 1000,
           .shards = {}};
    for (uint32_t i = 0; i < row.policy.width(); ++i)
      row.shards.push_back({.node = NodeId(i + 1), .durable = true, .checksum = i});
  }
  void set(uint32_t node, NodeState state) { REQUIRE(map.set_state(NodeId(node), state)); }
  void lose(uint32_t index) {
    row.shards[index].durable = false;
    row.shards[index].lost = true;
  }
  // Returns the block's margin and the shards to rebuild, as in "margin 1: 0 3".
  std::string need() const {
    const RepairNeed need = need_of(row, map, silence);
    std::string text = fmt::format("margin {}:", need.margin);
    for (const uint32_t index : need.rebuild) text += fmt::format(" {}", index);
    for (const uint32_t index : need.move) text += fmt::format(" ({})", index);
    return text + (need.lost ? " lost" : "");
  }
  std::vector<RepairTarget> targets(uint32_t attempt = 0) const {
    return targets_for(row, need_of(row, map), map, strategy, BlockId(77), attempt);
  }

  ClusterMap map;
  UnresponsiveServers silence;
  BlockRow row;
  placement::WeightedSpread strategy;
};

TEST_CASE("a block needs what its servers have lost") {
  NeedFixture scene;
  CHECK_EQ(scene.need(), "margin 2:");
  scene.set(2, NodeState::kSuspect);
  CHECK_EQ(scene.need(), "margin 1:");
  scene.set(2, NodeState::kDead);
  CHECK_EQ(scene.need(), "margin 1: 1");
  scene.set(4, NodeState::kSuspect);
  CHECK_EQ(scene.need(), "margin 0: 1");
  scene.lose(5);
  CHECK_EQ(scene.need(), "margin -1:");
  scene.set(4, NodeState::kDead);
  CHECK_EQ(scene.need(), "margin -1:");  // too few shards, but the servers may return
  scene.set(4, NodeState::kLive);
  CHECK_EQ(scene.need(), "margin 0: 1 5");
}

TEST_CASE("a dead server may come back first, unless the next loss would end a block") {
  NeedFixture scene;
  scene.set(2, NodeState::kDead);
  scene.silence.awaited = {NodeId(2)};
  CHECK_EQ(scene.need(), "margin 1:");
  CHECK(need_of(scene.row, scene.map, scene.silence).waits);
  scene.set(4, NodeState::kSuspect);
  CHECK_EQ(scene.need(), "margin 0: 1");
  scene.lose(5);
  CHECK_EQ(scene.need(), "margin -1:");
  scene.lose(0);
  CHECK_EQ(scene.need(), "margin -2:");
  scene.lose(2);
  CHECK_EQ(scene.need(), "margin -3: lost");
}

TEST_CASE("shards on a draining server count, and are moved when nothing is missing") {
  NeedFixture scene;
  scene.set(3, NodeState::kDraining);
  CHECK_EQ(scene.need(), "margin 2: (2)");
  const auto moved = scene.targets();
  REQUIRE_EQ(moved.size(), 1);
  CHECK_EQ(moved[0].index, 2);
  CHECK_GT(moved[0].node, NodeId(6));
  scene.lose(0);
  CHECK_EQ((scene.targets()), (std::vector<RepairTarget>{{0, NodeId(1)}}));
}

TEST_CASE("a server that dies while it is emptied is no source any more") {
  NeedFixture scene;
  scene.set(3, NodeState::kDraining);
  scene.silence.dead = {NodeId(3)};
  CHECK_EQ(scene.need(), "margin 1: 2");
  scene.silence.awaited = {NodeId(3)};
  CHECK_EQ(scene.need(), "margin 1:");
}

TEST_CASE("an append log has a margin, and is lost with its replicas") {
  NeedFixture scene("rep-3");
  scene.row.state = BlockState::kAppending;
  scene.row.append = metadata::AppendRow{.ordinal = 1, .begun = true};
  CHECK_EQ(scene.need(), "margin 1:");
  scene.lose(0);
  scene.set(2, NodeState::kDead);
  CHECK_EQ(scene.need(), "margin -1:");
  scene.set(2, NodeState::kGone);
  CHECK_EQ(scene.need(), "margin -1: lost");
  scene.row.pack = true;
  CHECK_EQ(scene.need(), "margin 0:");
  CHECK(need_of(scene.row, scene.map).lacks);
}

TEST_CASE("open blocks, logs without records and garbage need nothing here") {
  NeedFixture scene;
  scene.set(1, NodeState::kDead);
  for (const auto state :
       {BlockState::kOpen, BlockState::kAppending, BlockState::kSealing, BlockState::kGarbage}) {
    scene.row.state = state;
    CHECK_EQ(scene.need(), "margin 0:");
  }
}

TEST_CASE("a damaged shard is replaced where it is, and elsewhere once that has failed") {
  NeedFixture scene;
  scene.lose(3);
  CHECK_EQ((scene.targets()), (std::vector<RepairTarget>{{3, NodeId(4)}}));
  std::set<NodeId> later;
  for (uint32_t attempt = 1; attempt < 20; ++attempt) {
    const auto targets = scene.targets(attempt);
    REQUIRE_EQ(targets.size(), 1);
    later.insert(targets[0].node);
  }
  CHECK_GT(later.size(), 1);
  for (const NodeId node : later) CHECK((node == NodeId(4) || node > NodeId(6)));
}

TEST_CASE("new places are on other servers, in zones that have no shard of the block") {
  NeedFixture scene;
  scene.set(1, NodeState::kDead);
  scene.set(2, NodeState::kDead);
  for (uint32_t attempt = 0; attempt < 50; ++attempt) {
    const auto targets = scene.targets(attempt);
    REQUIRE_EQ(targets.size(), 2);
    // One target is in zone 4, and one in zone 5.
    CHECK_EQ(std::set{(targets[0].node.value + 1) / 2, (targets[1].node.value + 1) / 2},
             (std::set{4u, 5u}));
  }
  for (uint32_t i = 7; i <= 9; ++i) scene.set(i, NodeState::kDead);
  CHECK_EQ((scene.targets()), (std::vector<RepairTarget>{{0, NodeId(10)}}));
  scene.set(10, NodeState::kSuspect);
  CHECK(scene.targets().empty());
}

TEST_CASE("no shard is sent to a full server") {
  NeedFixture scene;
  scene.lose(0);
  for (const uint32_t node : {1, 7, 8, 9})
    REQUIRE(scene.map.set_space(NodeId(node), 1 << 30, 1 << 30));
  CHECK_EQ((scene.targets()), (std::vector<RepairTarget>{{0, NodeId(10)}}));
  REQUIRE(scene.map.set_space(NodeId(10), 1 << 30, 1 << 30));
  CHECK(scene.targets().empty());
  CHECK(lacks_only_space(scene.row, scene.map));
}

TEST_CASE("a block with too many damaged shards is tried from their sound parts") {
  NeedFixture scene;
  scene.lose(0);
  scene.lose(1);
  CHECK(need_of(scene.row, scene.map).salvage.empty());
  scene.lose(2);
  CHECK_EQ(need_of(scene.row, scene.map).salvage, (std::vector<uint32_t>{0, 1, 2}));
  scene.set(1, NodeState::kGone);
  scene.set(2, NodeState::kGone);
  CHECK(need_of(scene.row, scene.map).salvage.empty());  // too few shards remain to salvage
}

TEST_CASE("a block is exposed to the zone that holds more than it can lose") {
  NeedFixture scene("rs-2-1");
  const placement::FailureDomains domains(scene.map);
  CHECK_EQ(domains.name(exposed_to(scene.row, domains).value()), "zone zone-1");
  scene.row.shards[1].node = NodeId(5);
  CHECK_FALSE(exposed_to(scene.row, domains));
}

TEST_CASE("a log that was opened on too few servers lacks a copy") {
  NeedFixture scene("rep-2");
  scene.row.state = BlockState::kAppending;
  scene.row.append = metadata::AppendRow{.ordinal = 1, .target = scene.row.policy, .begun = true};
  CHECK_FALSE(need_of(scene.row, scene.map).lacks);
  scene.row.append->target = placement::Policy::parse("rs-4-2").value();
  CHECK(need_of(scene.row, scene.map).lacks);
}

}  // namespace
}  // namespace dogfs::repair
