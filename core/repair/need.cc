#include "core/repair/need.h"

#include <algorithm>

#include "core/base/mutation.h"
#include "core/namespace/commands.h"

namespace dogfs::repair {
namespace {

using metadata::BlockRow;
using metadata::ShardRow;
using placement::ClusterMap;
using placement::NodeState;

// The length of an open log is found by a quorum. That of a pack is known, as far as files use it.
int needed_of(const BlockRow& row) {
  if (!row.has_log()) return static_cast<int>(row.policy.data_shards());
  return row.unsealed() && !row.pack
             ? static_cast<int>(metadata::append_seal_quorum(row.shards.size()))
             : 1;
}

bool holds_bytes(const BlockRow& row) {
  if (row.state == metadata::BlockState::kSealed) return true;
  return row.unsealed() && row.append && row.append->begun;
}

}  // namespace

NodeState state_of(const ClusterMap& map, NodeId node, const Silence& silence) {
  const auto* known = map.find(node);
  if (known == nullptr) return NodeState::kGone;
  if (known->state != NodeState::kDraining) return known->state;
  if (silence.dead.contains(node)) return NodeState::kDead;
  return silence.suspect.contains(node) ? NodeState::kSuspect : NodeState::kDraining;
}

Need need_of(const BlockRow& row, const ClusterMap& map, const Silence& silence) {
  Need need;
  if (!holds_bytes(row)) return need;
  std::vector<uint32_t> unhurried;
  int readable = 0;
  int silent = 0;
  for (uint32_t i = 0; i < row.shards.size(); ++i) {
    const ShardRow& shard = row.shards[i];
    const bool stored = row.unsealed() ? !shard.lost : shard.durable;
    const NodeState state = stored ? state_of(map, shard.node, silence) : NodeState::kGone;
    const bool awaited = state == NodeState::kDead && silence.awaited.contains(shard.node);
    need.waits |= awaited || state == NodeState::kSuspect;
    silent += state == NodeState::kDead || state == NodeState::kSuspect;
    readable += state == NodeState::kLive || state == NodeState::kDraining;
    if (state == NodeState::kDraining) need.move.push_back(i);
    if (awaited)
      unhurried.push_back(i);
    else if (state == NodeState::kDead || state == NodeState::kGone)
      need.rebuild.push_back(i);
  }
  need.margin = readable - needed_of(row);
  need.lacks = readable < std::ssize(row.shards);
  need.lost = need.margin + silent < 0;
  // The next loss would be one too many.
  if (need.margin <= 0) need.rebuild.insert(need.rebuild.end(), unhurried.begin(), unhurried.end());
  if (need.margin < 0 || row.has_log()) {
    need.rebuild.clear();
    need.move.clear();
  }
  return need;
}

std::vector<NodeId> nodes_of(const BlockRow& row) {
  std::vector<NodeId> nodes;
  for (const ShardRow& shard : row.shards)
    if (shard.node) nodes.push_back(shard.node);
  if (row.append && row.append->next)
    nodes.insert(nodes.end(), row.append->next->nodes.begin(), row.append->next->nodes.end());
  return nodes;
}

std::vector<Target> targets_for(const BlockRow& row, const Need& need, const ClusterMap& map,
                                const placement::Strategy& strategy, BlockId block,
                                uint32_t attempt) {
  std::vector<uint32_t> shards = need.rebuild.empty() ? need.move : need.rebuild;
  std::vector<Target> targets;
  // The file of a shard that was found damaged is replaced, where its server still is.
  std::erase_if(shards, [&](uint32_t index) {
    const ShardRow& shard = row.shards[index];
    const bool stays = !shard.durable && shard.node && attempt == 0 &&
                       state_of(map, shard.node) == NodeState::kLive;
    if (stays) targets.push_back({index, shard.node});
    return stays;
  });
  if (shards.empty()) return targets;
  placement::Choice choice{.count = static_cast<uint32_t>(shards.size()), .exclude = {}, .seed = 0};
  for (uint32_t i = 0; i < row.shards.size(); ++i) {
    const bool goes = std::ranges::find(shards, i) != shards.end();
    // One that is to be replaced leaves its zone free, and its server takes no part.
    if (row.shards[i].node && !goes) choice.exclude.push_back(row.shards[i].node);
  }
  choice.seed = block.value ^ row.placement_version.value << 40 ^ uint64_t { attempt } << 52;
  // Planted bug M22: any server will do.
  const auto chosen =
      MUTANT("M22") ? placement::FirstHealthy().choose(map, choice) : strategy.choose(map, choice);
  for (size_t i = 0; i < chosen.size(); ++i) targets.push_back({shards[i], chosen[i]});
  return targets;
}

}  // namespace dogfs::repair
