#include "core/namespace/rules/blocks/repair.h"

#include <algorithm>
#include <string>
#include <vector>

#include "core/namespace/store/access/features.h"

#include "tests/core/namespace/cluster_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr uint32_t kServers = 9;

// A file of one block of rs-4-2 on nine servers.
class RepairFixture : public ClusterFixture {
 public:
  explicit RepairFixture(size_t durable = 6) : ClusterFixture(kServers) {
    const auto upload =
        std::get<UploadStarted>(*ask(StartUpload{.path = "/f", .policy = {}, .overwrite = true}));
    const auto placed = std::get<BlocksAllocated>(*ask(AllocateBlocks{
        .file = upload.file, .epoch = upload.epoch, .file_offset = 0, .lengths = {300'000}}));
    block = placed.blocks.at(0).block;
    REQUIRE(commit(upload, placed.blocks.at(0), durable));
    REQUIRE(publish(upload, "/f", 300'000));
  }
  BlockRow row() const { return *machine.tables().block(block); }
  NodeId node(uint32_t index) const { return row().shards[index].node; }
  // Servers without a shard of the block.
  std::vector<NodeId> others() const {
    std::vector<NodeId> out;
    const BlockRow now = row();
    for (uint32_t i = 1; i <= kServers; ++i)
      if (std::ranges::count(now.shards, NodeId(i), &ShardRow::node) == 0) out.emplace_back(i);
    return out;
  }
  CommitRepair repair(std::vector<RebuiltShard> shards) const {
    return {.block = block,
            .generation = row().generation,
            .placement = row().placement_version,
            .shards = std::move(shards)};
  }
  // Returns up to which placement version the shard would be deleted as an orphan, "any" or "none".
  std::string orphan_shards(NodeId on, uint32_t index, Generation generation = Generation(1)) {
    const auto ordered = std::get<StraysOrdered>(*lead(OrderStrays{
        .node = on,
        .shards = {{.block = block, .index = index, .generation = generation, .until = {}}}}));
    if (ordered.shards.empty()) return "none";
    const PlacementVersion until = ordered.shards.at(0).until;
    return until == kAnyPlacement ? "any" : fmt::format("{}", until);
  }
  void lose(uint32_t index) {
    REQUIRE(lead(JudgeShards{node(index), {{block, index, Generation(1)}}}));
  }
  FoundShard found(uint32_t index, NodeId on) const {
    return {block, index, Generation(1), PlacementVersion(2), on, 1000 + index};
  }
  bool adopts(const FoundShard& shard) {
    const BlockRow before = row();
    REQUIRE(lead(AdoptShards{{shard}}));
    return row() != before;
  }

  BlockId block;
};

TEST_CASE_FIXTURE(RepairFixture, "the old copy of a moved shard stays while the block needs it") {
  const NodeId old = node(0);
  REQUIRE(lead(repair({{.index = 0, .node = others().front(), .checksum = 1000}})));
  lose(0);
  lose(1);
  CHECK_EQ(orphan_shards(old, 0), "2");
  lose(2);
  CHECK_EQ(orphan_shards(old, 0), "none");
}

TEST_CASE("a repaired shard is where it was rebuilt, and its block at full width") {
  RepairFixture fs;
  const NodeId gone = fs.node(2);
  REQUIRE_EQ(outcome(fs.lead(JudgeShards{gone, {{fs.block, 2, Generation(1)}}})), "ok");
  CHECK_EQ(fs.machine.counters().blocks_below_full_width, 1u);
  const auto repair = fs.repair({{.index = 2, .node = fs.others()[0], .checksum = 1002}});
  CHECK_EQ(outcome(fs.lead(repair)), "ok");
  CHECK_EQ(fs.machine.counters().blocks_below_full_width, 0u);
  CHECK_EQ(fs.node(2), repair.shards[0].node);
  CHECK_EQ(fs.row().placement_version, PlacementVersion(2));
  check_sound(fs);
  // The repair's reply was lost, and the repair is sent again.
  const auto digest = fs.machine.tables().local().tree().digest();
  CHECK_EQ(outcome(fs.lead(repair)), "precondition");
  CHECK_EQ(fs.machine.tables().local().tree().digest(), digest);
}

TEST_CASE("a repair is refused when it would break what is promised of a block") {
  RepairFixture fs(5);
  const std::vector<NodeId> free = fs.others();
  const auto outcome_of = [&](const CommitRepair& repair) { return outcome(fs.lead(repair)); };
  CHECK_EQ(outcome_of(fs.repair({})), "invalid");
  CHECK_EQ(outcome_of(fs.repair({{.index = 6, .node = free[0], .checksum = 1}})), "invalid");
  // A rebuilt shard with a different checksum is refused.
  CHECK_EQ(outcome_of(fs.repair({{.index = 1, .node = free[0], .checksum = 1}})), "corrupt");
  // A repair that puts two shards on one server is refused.
  CHECK_EQ(outcome_of(fs.repair({{.index = 5, .node = fs.node(0), .checksum = 1}})),
           "precondition");
  CHECK_EQ(outcome_of(fs.repair({{.index = 5, .node = free[0], .checksum = 1},
                                 {.index = 4, .node = free[0], .checksum = 1004}})),
           "precondition");
  CHECK_EQ(outcome_of(fs.repair({{.index = 5, .node = NodeId(77), .checksum = 1}})),
           "precondition");
  fs.set_state(free[0].value, placement::NodeState::kDead);
  CHECK_EQ(outcome_of(fs.repair({{.index = 5, .node = free[0], .checksum = 1}})), "precondition");
  // The shard that was never stored has no checksum to be compared with.
  CHECK_EQ(outcome_of(fs.repair({{.index = 5, .node = free[1], .checksum = 1}})), "ok");
  // Two shards may change places.
  CHECK_EQ(outcome_of(fs.repair({{.index = 0, .node = fs.node(1), .checksum = 1000},
                                 {.index = 1, .node = fs.node(0), .checksum = 1001}})),
           "ok");
  auto late = fs.repair({{.index = 0, .node = free[2], .checksum = 1000}});
  late.generation = Generation(2);
  CHECK_EQ(outcome_of(late), "precondition");
  REQUIRE(fs.remove("/f"));
  CHECK_EQ(outcome_of(late), "not_found");
}

TEST_CASE("only what no row names may be deleted, and only up to the placement of that moment") {
  RepairFixture fs;
  const NodeId old = fs.node(3);
  const NodeId fresh = fs.others()[0];
  CHECK_EQ(fs.orphan_shards(old, 3), "none");
  CHECK_EQ(fs.orphan_shards(fresh, 3), "1");  // spares a repair's shard of placement 2
  REQUIRE(fs.lead(fs.repair({{.index = 3, .node = fresh, .checksum = 1003}})));
  CHECK_EQ(fs.orphan_shards(fresh, 3), "none");
  CHECK_EQ(fs.orphan_shards(old, 3), "2");
  CHECK_EQ(fs.orphan_shards(old, 4), "2");
  CHECK_EQ(fs.orphan_shards(old, 3, Generation(2)), "none");  // a conversion may be in flight
  // The shard moves back. Earlier deletion orders cover placements up to 2, and this one is 3.
  REQUIRE(fs.lead(fs.repair({{.index = 3, .node = old, .checksum = 1003}})));
  CHECK_EQ(fs.row().placement_version, PlacementVersion(3));
  CHECK_EQ(fs.orphan_shards(old, 3), "none");
}

TEST_CASE("a shard without a row is nobody's if its block was allocated here and is gone") {
  RepairFixture fs;
  const NodeId node = fs.node(0);
  REQUIRE(fs.remove("/f"));
  CHECK_EQ(fs.orphan_shards(node, 0), "none");  // garbage collection deletes it instead
  REQUIRE(fs.lead(OrderDeletion{.blocks = {fs.block}, .former = {}}));
  CHECK_EQ(fs.orphan_shards(node, 0), "none");
  const auto shards = fs.row().shards;
  for (uint32_t i = 0; i < shards.size(); ++i)
    REQUIRE(fs.lead(AckDeleted{shards[i].node, {{fs.block, i, Generation(1)}}}));
  CHECK_FALSE(fs.machine.tables().block(fs.block).has_value());
  CHECK_EQ(fs.orphan_shards(node, 0), "any");
  const BlockId last = fs.block;
  fs.block = BlockId(last.value + 1);
  CHECK_EQ(fs.orphan_shards(node, 0), "none");  // this block id is not allocated yet
  // A block from before a forced recovery is kept, since the recovery may have lost its row.
  fs.block = last;
  REQUIRE(fs.lead(RaiseIncarnation{}));
  CHECK_EQ(fs.orphan_shards(node, 0), "none");
}

TEST_CASE("a shard is adopted only if it is ahead of an old row that misses it") {
  RepairFixture fs;
  const FoundShard moved = fs.found(3, fs.others()[0]);
  fs.lose(3);
  CHECK_FALSE(fs.adopts(moved));  // refused: no recovery can have lost a move yet
  REQUIRE(fs.lead(RaiseIncarnation{}));
  CHECK_FALSE(fs.adopts(fs.found(2, moved.node)));  // shard 2 is not missing
  CHECK_FALSE(fs.adopts(fs.found(3, fs.node(0))));  // that server already has a shard
  CHECK_FALSE(fs.adopts(fs.found(3, NodeId(77))));
  CHECK_FALSE(fs.adopts(fs.found(6, moved.node)));
  FoundShard other_bytes = moved;
  ++other_bytes.checksum;
  CHECK_FALSE(fs.adopts(other_bytes));
  FoundShard may_be_ordered_deleted = moved;
  may_be_ordered_deleted.placement = fs.row().placement_version;
  CHECK_FALSE(fs.adopts(may_be_ordered_deleted));
  CHECK(fs.adopts(moved));
  CHECK_EQ(fs.node(3), moved.node);
  CHECK_FALSE(fs.adopts(moved));
  check_sound(fs);
}

TEST_CASE("two shards that changed places are both adopted") {
  RepairFixture fs;
  REQUIRE(fs.lead(RaiseIncarnation{}));
  const FoundShard first = fs.found(0, fs.node(1));
  const FoundShard second = fs.found(1, fs.node(0));
  fs.lose(0);
  fs.lose(1);
  CHECK(fs.adopts(first));
  check_sound(fs);
  CHECK(fs.adopts(second));
  CHECK_EQ(fs.row().durable_shards(), 6u);
}

TEST_CASE("the cluster's strategy chooses the servers, and is stored with its settings") {
  ClusterFixture fs(kServers);
  REQUIRE(fs.ask(SetStrategy{placement::StrategyKind::kFirstHealthy}));
  const Tables& tables = fs.machine.tables();
  for (uint64_t seed = 0; seed < 10; ++seed) {
    const auto chosen = placement_strategy(tables).choose(tables.map(), {.count = 2, .seed = seed});
    CHECK((chosen == std::vector{NodeId(1), NodeId(2)}));
  }
  CHECK((decode<SettingsRow>(encode(tables.settings())).value() == tables.settings()));
}

}  // namespace
}  // namespace dogfs::metadata
