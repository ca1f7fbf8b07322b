#include "sim/run/runner/scale/zone_loss.h"

#include <algorithm>
#include <map>
#include <numeric>

#include "core/base/check.h"
#include "core/repair/repair_need.h"
#include "sim/check/storage/redundancy.h"

namespace dogfs::sim {
namespace {

using metadata::BlockRow;
using placement::ClusterMap;
using placement::NodeState;

constexpr uint64_t kDiskBytes = uint64_t{1} << 44;

ClusterMap make_map(const ZoneLossShape& shape) {
  ClusterMap map;
  for (uint32_t i = 1; i <= shape.servers; ++i) {
    const NodeId id(i);
    CHECK(map.put({.id = id,
                   .kind = placement::NodeKind::kChunk,
                   .name = fmt::format("chunk-{}", i),
                   .store = StoreId(i),
                   .address = fmt::format("chunk-{}:7", i),
                   .zone = fmt::format("zone-{}", i % shape.zones)}),
          "server {}", i);
    CHECK(map.set_space(id, kDiskBytes, 0), "server {}", i);
  }
  return map;
}

BlockRow place(const ZoneLossShape& shape, const ClusterMap& map, uint64_t block) {
  const auto nodes =
      placement::place_block(placement::WeightedSpread(), map, shape.policy, shape.seed ^ block);
  CHECK(nodes, "{}", nodes.error());
  BlockRow row{.state = metadata::BlockState::kSealed,
               .policy = shape.policy,
               .generation = Generation(1),
               .placement_version = PlacementVersion(1),
               .length = shape.block_bytes,
               .shards = {}};
  for (const NodeId node : *nodes) row.shards.push_back({.node = node, .durable = true});
  return row;
}

// The first target server reads k shards, and sends the other targets their rebuilt shards.
void repair(BlockRow& row, const repair::RepairNeed& need, const ClusterMap& map, uint64_t block,
            std::map<NodeId, uint64_t>& bytes) {
  const uint64_t shard_bytes = row.length / row.policy.data_shards();
  uint32_t sources = 0;
  for (uint32_t i = 0; i < row.shards.size() && sources < row.policy.data_shards(); ++i) {
    if (std::ranges::find(need.rebuild, i) != need.rebuild.end()) continue;
    bytes[row.shards[i].node] += shard_bytes;
    ++sources;
  }
  for (const auto& [index, node] :
       repair::targets_for(row, need, map, placement::WeightedSpread(), BlockId(block), 0)) {
    bytes[node] += shard_bytes;
    row.shards[index] = {.node = node, .durable = true};
  }
}

}  // namespace

uint64_t ZoneLoss::mean_bytes() const {
  return std::accumulate(repair_bytes.begin(), repair_bytes.end(), uint64_t{0}) /
         std::max<size_t>(1, repair_bytes.size());
}

uint64_t ZoneLoss::busiest_percent() const {
  const uint64_t most = repair_bytes.empty() ? 0 : std::ranges::max(repair_bytes);
  return most / std::max<uint64_t>(1, mean_bytes() / 100);
}

ZoneLoss lose_zone(const ZoneLossShape& shape) {
  const ClusterMap before = make_map(shape);
  ClusterMap after = before;
  std::map<NodeId, uint64_t> bytes;
  for (const auto& [id, node] : before.nodes())
    if (node.zone == "zone-0")
      CHECK(after.set_state(id, NodeState::kGone), "server {}", id);
    else
      bytes[id] = 0;
  ZoneLoss loss;
  for (uint64_t block = 1; block <= shape.blocks; ++block) {
    BlockRow row = place(shape, before, block);
    const repair::RepairNeed need = repair::need_of(row, after);
    loss.blocks_lost += need.lost;
    if (need.rebuild.empty()) continue;
    ++loss.blocks_hit;
    loss.shards_rebuilt += need.rebuild.size();
    repair(row, need, after, block, bytes);
    loss.blocks_lacking += !missing_redundancy_of(row, after).empty();
  }
  for (const auto& [node, count] : bytes) loss.repair_bytes.push_back(count);
  return loss;
}

}  // namespace dogfs::sim
