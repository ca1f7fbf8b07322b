// Tests the oracles of the order of repairs, on hand-made logs.
#include "sim/check/storage/repair_order.h"

#include <cstdint>
#include <string>

#include "tests/sim/check/forged_file.h"
#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Two blocks have lost their shards on servers 1 and 2, so neither has a margin. Servers 7 and 8
// are new.
struct BlocksAtRisk : ForgedFile {
  BlocksAtRisk() {
    put("/d/g", kLength);
    for (const uint32_t dead : {1U, 2U}) {
      const std::string name = fmt::format("chunk-{}", kServers + dead);
      done(lead(metadata::RegisterNode{.node = NodeId(kServers + dead),
                                       .kind = placement::NodeKind::kChunk,
                                       .name = name,
                                       .store = StoreId(kServers + dead),
                                       .address = name + ":7",
                                       .capacity_bytes = limits::kGiB}));
      done(lead(metadata::SetNodeState{NodeId(dead), placement::NodeState::kDead, {}}));
    }
  }
  void repair(const std::string& path, uint32_t dead) {
    const metadata::BlockRow row = *tables().block(block_of(path));
    metadata::CommitRepair commit{block_of(path), row.generation, row.placement_version, {}};
    for (uint32_t index = 0; index < row.shards.size(); ++index)
      if (row.shards[index].node == NodeId(dead))
        commit.shards.push_back({index, NodeId(kServers + dead), row.shards[index].checksum});
    done(lead(commit));
  }
  Violations judged_by(decltype(check_repair_order) oracle) const {
    Violations violations;
    oracle(log, violations);
    return violations;
  }
};

TEST_CASE_FIXTURE(BlocksAtRisk, "the order of repairs passes once both kinds of block were seen") {
  repair("/d/f", 1);
  repair("/d/g", 1);
  check_sole_report(judged_by(check_repair_order), Oracle::kRedundancy, "was not shown");
  repair("/d/f", 2);
  CHECK(judged_by(check_repair_order).empty());
}

TEST_CASE_FIXTURE(BlocksAtRisk, "a repair that overtakes a block without a margin is seen") {
  repair("/d/f", 1);
  repair("/d/f", 2);
  check_sole_report(judged_by(check_repair_order), Oracle::kRedundancy, "which has none");
}

TEST_CASE_FIXTURE(BlocksAtRisk, "a repair that did not know of an earlier one must be refused") {
  repair("/d/f", 1);
  const metadata::Operation outdated = log.back().command.operation;
  repair("/d/f", 2);
  REQUIRE_FALSE(lead(outdated).has_value());
  CHECK(judged_by(check_repair_placements).empty());
  log.back().response = metadata::Done{};
  check_sole_report(judged_by(check_repair_placements), Oracle::kInvariants, "a repair made for");
}

}  // namespace
}  // namespace dogfs::sim
