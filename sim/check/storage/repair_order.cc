#include "sim/check/storage/repair_order.h"

#include <map>
#include <tuple>

#include "core/namespace/state_machine.h"
#include "core/namespace/store/tables.h"

namespace dogfs::sim {
namespace {

bool is_at_risk(const metadata::StateMachine& state, BlockId block) {
  const auto row = state.tables().block(block);
  if (!row || row->state != metadata::BlockState::kSealed || row->has_log()) return false;
  uint32_t readable = 0;
  bool lost = false;
  for (const metadata::ShardRow& shard : row->shards) {
    using placement::NodeState;
    const auto* node = shard.durable ? state.cluster_map().find(shard.node) : nullptr;
    const NodeState server = node == nullptr ? NodeState::kGone : node->state;
    readable += server == NodeState::kLive || server == NodeState::kDraining;
    lost |= server == NodeState::kDead || server == NodeState::kGone;
  }
  return lost && readable == row->policy.data_shards();
}

BlockId first_at_risk(const metadata::StateMachine& state) {
  for (auto at = state.tables().local().tree().seek(""); at.valid(); at.next()) {
    const auto key = metadata::key::parse(at.key());
    if (key && key->tag == metadata::Tag::kBlock && is_at_risk(state, BlockId(key->id)))
      return BlockId(key->id);
  }
  return {};
}

}  // namespace

void check_repair_placements(const std::vector<CommittedCommand>& commands,
                             Violations& violations) {
  std::map<BlockId, PlacementVersion> current;
  for (const CommittedCommand& committed : commands) {
    const auto* repair = std::get_if<metadata::CommitRepair>(&committed.command.operation);
    if (repair == nullptr || !committed.response) continue;
    PlacementVersion& placement = current[repair->block];
    if (repair->placement < placement)
      violations.add({.oracle = Oracle::kInvariants, .when = committed.when},
                     "at index {} block {} was at placement {}, and took a repair made for {}",
                     committed.position, repair->block, placement, repair->placement);
    placement = repair->placement.next();
  }
}

void check_repair_order(const std::vector<CommittedCommand>& commands, Violations& violations) {
  metadata::StateMachine state;
  uint64_t urgent = 0;
  uint64_t others = 0;
  for (const CommittedCommand& committed : commands) {
    const auto* repair = std::get_if<metadata::CommitRepair>(&committed.command.operation);
    if (repair != nullptr && committed.response) {
      const bool at_risk = is_at_risk(state, repair->block);
      ++(at_risk ? urgent : others);
      if (const BlockId waiting = at_risk ? BlockId() : first_at_risk(state))
        violations.add(
            {.oracle = Oracle::kRedundancy,
             .when = committed.when,
             .expectation = "riskiest_first"},
            "block {} has a margin, and was repaired at index {} before block {}, which has none",
            repair->block, committed.position, waiting);
    }
    while (state.applied().next() < committed.position) state.skip(state.applied().next());
    std::ignore = state.apply(committed.position, committed.command);
  }
  if (urgent == 0 || others == 0)
    violations.add({.oracle = Oracle::kRedundancy, .expectation = "riskiest_first"},
                   "the order of repairs was not shown: {} blocks without a margin were repaired, "
                   "and {} with one",
                   urgent, others);
}

}  // namespace dogfs::sim
