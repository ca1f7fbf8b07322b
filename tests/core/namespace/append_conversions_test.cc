// The conversion of sealed logs to ordinary blocks, and the generations that it leaves behind.
#include <algorithm>
#include <vector>

#include "tests/core/namespace/appends_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

std::vector<NodeId> nodes(const PlacedBlock& block) {
  std::vector<NodeId> out;
  out.reserve(block.shards.size());
  for (const auto& shard : block.shards) out.push_back(shard.node);
  return out;
}

AdoptConversion converted_elsewhere(BlockId block, uint64_t length, uint32_t shards = 6) {
  AdoptConversion out{.length = length, .shards = {}};
  for (uint32_t i = 0; i < shards; ++i)
    out.shards.push_back({block, i, Generation(2), PlacementVersion(5), NodeId(i + 1), 9});
  return out;
}

}  // namespace

TEST_CASE("a sealed log becomes an ordinary block of its file, and nothing of before is left") {
  Appends fs;
  const auto block = fs.append("/log", 1000);
  const auto begun = fs.begin(block.block.block);
  REQUIRE_EQ(outcome(begun), "ok");
  const auto& conversion = std::get<ConversionBegun>(*begun);
  CHECK_EQ(conversion.log.holders.size(), 2u);
  CHECK_EQ(conversion.log.length, 1000);
  CHECK_EQ(conversion.policy.text(), "rs-4-2");
  CHECK_EQ(conversion.next.generation, Generation(2));
  CHECK_EQ(conversion.next.shards.size(), 6u);
  fs.check_sound();

  REQUIRE_EQ(outcome(fs.commit(conversion)), "ok");
  const auto done = fs.last_block("/log");
  CHECK_FALSE(done.log);
  CHECK_EQ(done.epoch, Epoch(0));
  CHECK_EQ(done.generation, Generation(2));
  CHECK_EQ(done.policy.text(), "rs-4-2");
  CHECK_EQ(done.shards.size(), 6u);
  CHECK_EQ(done.shards[0].checksum, 9);
  CHECK_EQ(fs.machine.counters().append_blocks, 0);
  CHECK_EQ(fs.machine.counters().former_generations, 1);
  CHECK_EQ(fs.machine.counters().garbage_bytes, 3000);
  fs.check_sound();

  fs.sweep();
  CHECK_EQ(fs.machine.counters().former_generations, 0);
  CHECK_EQ(fs.machine.counters().garbage_bytes, 0);
  CHECK_FALSE(fs.machine.tables().block(block.block.block)->append.has_value());
}

TEST_CASE("another attempt to convert gets another generation, and the one before is deleted") {
  Appends fs(7);
  const auto block = fs.append("/f", 100);
  const BlockId id = block.block.block;
  const auto first = std::get<ConversionBegun>(*fs.begin(id, 1));
  CHECK((std::get<ConversionBegun>(*fs.begin(id, 1)) == first));
  const auto second = std::get<ConversionBegun>(*fs.begin(id, 2, {first.next.shards[0].node}));
  CHECK_EQ(second.next.generation, Generation(3));
  const auto places = nodes(second.next);
  CHECK(std::ranges::find(places, first.next.shards[0].node) == places.end());
  fs.check_sound();
  CHECK_EQ(outcome(fs.commit(first)), "precondition");
  CHECK_EQ(outcome(fs.commit(second, 4)), "precondition");
  CHECK_EQ(outcome(fs.commit(second, 5)), "ok");
  CHECK_EQ(outcome(fs.commit(second, 5)), "ok");
  CHECK_EQ(outcome(fs.begin(id, 3)), "precondition");
  CHECK_EQ(fs.machine.counters().blocks_below_full_width, 1);
  CHECK_EQ(fs.machine.formers({}, 1).size(), 2u);
  fs.check_sound();
  fs.sweep();
  CHECK_EQ(fs.machine.formers({}, 1).size(), 0u);
  CHECK_EQ(outcome(fs.commit(second, 5)), "ok");
}

TEST_CASE("given up generations are bounded, and there is room again when they are deleted") {
  Appends fs;
  const BlockId id = fs.append("/f", 100).block.block;
  for (uint64_t attempt = 1; attempt <= 1 + limits::kFormerGenerationsMax; ++attempt) {
    REQUIRE_EQ(outcome(fs.begin(id, attempt)), "ok");
  }
  CHECK_EQ(outcome(fs.begin(id, 99)), "unavailable");
  CHECK_EQ(outcome(fs.begin(id, 0)), "invalid");
  fs.sweep();
  const auto begun = fs.begin(id, 99);
  REQUIRE_EQ(outcome(begun), "ok");
  CHECK_EQ(std::get<ConversionBegun>(*begun).next.generation, Generation(7));
  fs.set_state(1, placement::NodeState::kDead);
  fs.set_state(2, placement::NodeState::kDead);
  CHECK_EQ(outcome(fs.begin(id, 100)), "unavailable");
  fs.check_sound();
}

TEST_CASE("nothing that a row still needs is ever ordered deleted or forgotten") {
  Appends fs;
  const auto block = fs.append("/f", 100);
  const BlockId id = block.block.block;
  const auto begun = std::get<ConversionBegun>(*fs.begin(id, 1));
  const auto before = fs.machine.tables().block(id);
  const auto try_all = [&] {
    std::ignore = fs.lead(OrderDeletion{
        .blocks = {id},
        .former = {
            {id, Generation(0)}, {id, Generation(1)}, {id, Generation(2)}, {id, Generation(3)}}});
    for (uint32_t node = 1; node <= 6; ++node) {
      for (uint64_t generation = 0; generation <= 3; ++generation) {
        for (uint32_t index = 0; index < 6; ++index) {
          std::ignore = fs.lead(AckDeleted{
              .node = NodeId(node),
              .shards = {{.block = id, .index = index, .generation = Generation(generation)}}});
        }
      }
    }
  };
  try_all();
  CHECK((fs.machine.tables().block(id) == before));
  REQUIRE_EQ(outcome(fs.commit(begun)), "ok");
  const auto converted = fs.machine.tables().block(id);
  try_all();  // the logs are former now, and forgotten
  const auto after = fs.machine.tables().block(id);
  CHECK_FALSE(after->append.has_value());
  CHECK((after->shards == converted->shards));
  CHECK_EQ(after->state, BlockState::kSealed);
  fs.check_sound();
}

TEST_CASE("a server that is gone needs to delete nothing") {
  Appends fs;
  const auto block = fs.append("/f", 100);
  REQUIRE_EQ(outcome(fs.commit(std::get<ConversionBegun>(*fs.begin(block.block.block)))), "ok");
  const auto former = fs.machine.formers({}, 1).at(0);
  REQUIRE_EQ(former.shards.size(), 3u);
  fs.acknowledge(former.name.block, former.shards);
  CHECK_EQ(fs.machine.formers({}, 1).at(0).shards.size(), 3u);
  for (const auto& shard : former.shards)
    fs.set_state(shard.node.value, placement::NodeState::kGone);
  fs.acknowledge(former.name.block, former.shards);
  CHECK(fs.machine.formers({}, 1).empty());
  fs.check_sound();
}

TEST_CASE("a block that is removed while it is converted is deleted with all its generations") {
  Appends fs;
  const auto block = fs.append("/f", 100);
  REQUIRE_EQ(outcome(fs.begin(block.block.block, 1)), "ok");
  const auto begun = std::get<ConversionBegun>(*fs.begin(block.block.block, 2));
  REQUIRE_EQ(outcome(fs.remove("/f")), "ok");
  fs.check_sound();
  CHECK_EQ(outcome(fs.commit(begun)), "not_found");
  CHECK_EQ(outcome(fs.begin(block.block.block, 3)), "not_found");
  const auto garbage = fs.machine.garbage({}, 1).at(0);
  CHECK_EQ(garbage.shards.size(), 3u + 6 + 6);
  CHECK_EQ(fs.machine.counters().former_generations, 0);
  fs.sweep();
  CHECK_EQ(fs.machine.counters().garbage_blocks, 0);
  CHECK_FALSE(fs.machine.tables().block(block.block.block).has_value());
}

TEST_CASE("a server that says no generation means the one in the row") {
  Appends fs;
  const auto block = fs.append("/f", 100);
  REQUIRE_EQ(outcome(fs.remove("/f")), "ok");
  const auto garbage = fs.machine.garbage({}, 1).at(0);
  REQUIRE(fs.lead(OrderDeletion{.blocks = {garbage.block}}).has_value());
  for (const auto& shard : garbage.shards) {
    REQUIRE(fs.lead(AckDeleted{.node = shard.node,
                               .shards = {{.block = garbage.block, .index = shard.index}}})
                .has_value());
  }
  CHECK_EQ(fs.machine.counters().garbage_blocks, 0);
  CHECK_EQ(block.ordinal, 1);
}

TEST_CASE(
    "an open block is adopted as converted only if its row is old and the shards are enough") {
  Appends fs;
  const BlockId block = fs.begun("/log").block.block;
  const auto adopts = [&](const AdoptConversion& found) {
    REQUIRE(fs.lead(found));
    fs.check_sound();
    return !fs.last_block("/log").log;
  };
  CHECK_FALSE(adopts(converted_elsewhere(block, 100)));  // the log knows all about this block
  REQUIRE(fs.lead(RaiseIncarnation{}));
  CHECK_FALSE(adopts(converted_elsewhere(block, 100, 3)));
  CHECK_FALSE(adopts(converted_elsewhere(block, 0)));
  auto crowded = converted_elsewhere(block, 100);
  crowded.shards[0].node = crowded.shards[1].node;
  CHECK_FALSE(adopts(crowded));
  CHECK(adopts(converted_elsewhere(block, 100, 4)));
  CHECK_EQ(fs.last_block("/log").length, 100u);
  CHECK_GT(fs.last_block("/log").placement_version.value, 5u);
  fs.sweep();
  CHECK_EQ(fs.last_block("/log").shards.size(), 4u);
}

TEST_CASE("a generation that was given up is adopted until its deletion is ordered") {
  for (const bool ordered : {false, true}) {
    Appends fs;
    const BlockId block = fs.append("/log", 100).block.block;
    REQUIRE(fs.lead(RaiseIncarnation{}));
    for (const uint64_t attempt : {1, 2}) REQUIRE(fs.begin(block, attempt));
    if (ordered) fs.sweep();
    REQUIRE(fs.lead(converted_elsewhere(block, 99)));
    CHECK(fs.last_block("/log").log);
    REQUIRE(fs.lead(converted_elsewhere(block, 100)));
    fs.check_sound();
    fs.sweep();
    CHECK_EQ(fs.last_block("/log").log, ordered);
  }
}

}  // namespace dogfs::metadata
