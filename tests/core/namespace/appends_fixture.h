#pragma once
// Appends: a state machine with short calls that open, seal, fix and convert append blocks, and
// delete their former generations. Each test makes its own.

#include <string>
#include <utility>
#include <vector>

#include "tests/core/namespace/cluster_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {

struct Appends : ClusterFixture {
  explicit Appends(uint32_t servers = 6, const char* policy = "rs-4-2")
      : ClusterFixture(servers, policy) {}

  Response open(const std::string& path, bool create = true) {
    return ask(OpenAppend{.path = path, .create = create, .policy = {}, .attributes = {}});
  }
  AppendOpened opened(const std::string& path) {
    const auto reply = open(path);
    REQUIRE_EQ(outcome(reply), "ok");
    return std::get<AppendOpened>(*reply);
  }
  Response activate(const AppendOpened& block, uint64_t activation = 77, bool begun = false) {
    return begin_append(block, activation, begun);
  }
  // Open, and all replicas have begun their logs.
  AppendOpened begun(const std::string& path) {
    const auto block = opened(path);
    REQUIRE_EQ(outcome(begin_append(block)), "ok");
    return block;
  }
  Response seal(const AppendOpened& block) {
    return lead(BeginSeal{.file = block.file, .block = block.block.block});
  }
  Response fix(const AppendOpened& block, uint64_t length, std::vector<uint32_t> holders = {0, 1},
               uint64_t epoch = 2) {
    return lead(FixAppend{.file = block.file,
                          .block = block.block.block,
                          .epoch = Epoch(epoch),
                          .length = length,
                          .holders = std::move(holders)});
  }
  // A file with one more block of that many bytes in logs.
  AppendOpened append(const std::string& path, uint64_t length) {
    const auto block = begun(path);
    REQUIRE_EQ(outcome(seal(block)), "ok");
    REQUIRE_EQ(outcome(fix(block, length)), "ok");
    return block;
  }
  Response begin(BlockId block, uint64_t attempt = 1, std::vector<NodeId> avoid = {}) {
    return lead(BeginConversion{.block = block,
                                .generation = kLogGeneration,
                                .attempt = attempt,
                                .avoid = std::move(avoid)});
  }
  Response commit(const ConversionBegun& begun, size_t durable = 6) {
    CommitConversion commit{
        .block = begun.next.block, .generation = begun.next.generation, .shards = {}};
    for (size_t i = 0; i < durable; ++i) {
      commit.shards.push_back({.index = begun.next.shards.at(i).index, .checksum = 9});
    }
    return lead(commit);
  }
  LocatedBlock last_block(const std::string& path) const {
    const auto location = machine.locate(path, {});
    REQUIRE(location.has_value());
    REQUIRE_FALSE(location->blocks.empty());
    return location->blocks.back();
  }
  void check_sound() const {
    const auto sound = check_invariants(machine);
    REQUIRE_MESSAGE(sound.has_value(), (sound ? "" : sound.error().message));
  }
  // Orders and acknowledges the deletion of what nobody needs, until nothing of it is left.
  void sweep() {
    for (int round = 0; round < 2; ++round) {
      OrderDeletion order;
      for (const auto& block : machine.garbage({}, 100)) {
        order.blocks.push_back(block.block);
        if (block.ordered) acknowledge(block.block, block.shards);
      }
      for (const auto& former : machine.formers({}, 100)) {
        order.former.push_back(former.name);
        if (former.ordered) acknowledge(former.name.block, former.shards);
      }
      (void)lead(order);
    }
    check_sound();
  }
  void acknowledge(BlockId block, const std::vector<GarbageShard>& shards) {
    for (const auto& shard : shards) {
      (void)lead(AckDeleted{
          .node = shard.node,
          .shards = {{.block = block, .index = shard.index, .generation = shard.generation}}});
    }
  }
};

}  // namespace dogfs::metadata
