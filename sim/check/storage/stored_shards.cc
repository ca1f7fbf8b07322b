#include "sim/check/storage/stored_shards.h"

#include <algorithm>

#include "core/chunk/append_file.h"
#include "core/namespace/store/tables.h"
#include "sim/check/storage/shard_place.h"

namespace dogfs::sim {
namespace {

void add_blocks(const metadata::Tables& tables, const metadata::FileRow& row,
                std::set<BlockId>& blocks) {
  for (const metadata::Extent& extent : row.extents) blocks.insert(extent.block);
  for (const metadata::FileHandle span : row.spans())
    if (const auto below = tables.file(span)) add_blocks(tables, *below, blocks);
}

// Returns the blocks of all published files, including open append blocks with no length yet.
std::set<BlockId> blocks_of_files(const metadata::Tables& tables) {
  std::set<BlockId> blocks;
  for (auto at = tables.local().tree().seek(""); at.valid(); at.next()) {
    const auto key = metadata::key::parse(at.key());
    if (!key || key->tag != metadata::Tag::kFile) continue;
    const auto file = metadata::decode<metadata::FileRow>(at.value());
    if (!file || file->state != metadata::FileState::kPublished || file->pack) continue;
    add_blocks(tables, *file, blocks);
  }
  return blocks;
}

std::optional<DurableDisk::File> file_on_disk(const metadata::StateMachine& state,
                                              const std::vector<const DurableDisk*>& disks,
                                              NodeId node, const std::string& path) {
  const placement::Node* known = state.cluster_map().find(node);
  if (known == nullptr || known->state == placement::NodeState::kGone) return std::nullopt;
  const auto disk = std::ranges::find(disks, known->name, &DurableDisk::name);
  if (disk == disks.end()) return DurableDisk::File{};  // assume a renamed server has the file
  return (*disk)->find(path);
}

uint32_t count_held(const StoredBlockShards& holding, const std::set<NodeId>& without = {}) {
  return static_cast<uint32_t>(std::ranges::count_if(
      holding.holders, [&](NodeId node) { return node && !without.contains(node); }));
}

std::string text_of(BlockId block, const StoredBlockShards& holding) {
  return fmt::format("{} {} lies on {} of {} servers, and needs {}",
                     holding.log ? "the log of block" : "block", block, count_held(holding),
                     holding.holders.size(), holding.needed);
}

}  // namespace

StoredShards scan_stored_shards(const metadata::StateMachine& state,
                                const std::vector<const DurableDisk*>& disks) {
  StoredShards holdings;
  for (const BlockId block : blocks_of_files(state.tables())) {
    const auto row = state.tables().block(block);
    if (!row || (row->unsealed() && !row->append->begun)) continue;
    StoredBlockShards& holding = holdings[block];
    holding = {.generation = row->generation,
               .placement = row->placement_version,
               .open = row->unsealed(),
               .log = row->has_log(),
               .needed = row->policy.data_shards(),
               .holders = {}};
    // Finding an open log's end takes enough replicas to overlap every write quorum.
    if (holding.open && !row->pack)
      holding.needed = static_cast<uint32_t>(row->shards.size() + 1) / 2;
    for (uint32_t i = 0; i < row->shards.size(); ++i) {
      const metadata::ShardRow& shard = row->shards[i];
      const chunk::ShardName name{block, i, row->generation};
      const std::string path = holding.log
                                   ? std::string(kLogsFolder) + chunk::append_file_name(name)
                                   : std::string(kShardsFolder) + chunk::file_name(name);
      const bool counts = holding.open ? !shard.lost : shard.durable;
      const auto file = counts ? file_on_disk(state, disks, shard.node, path) : std::nullopt;
      holding.holders.push_back(file ? shard.node : NodeId());
      holding.spoiled += file && file->spoiled ? 1 : 0;
    }
  }
  return holdings;
}

StoredShards held_throughout(const StoredShards& before, const StoredShards& after,
                             const std::set<NodeId>& away) {
  StoredShards both;
  for (const auto& [block, earlier] : before) {
    const auto later = after.find(block);
    if (later == after.end() || later->second.generation != earlier.generation ||
        later->second.placement != earlier.placement || later->second.open != earlier.open)
      continue;
    StoredBlockShards& holding = both[block] = earlier;
    for (size_t i = 0; i < holding.holders.size(); ++i) {
      if (!holding.holders[i]) holding.holders[i] = later->second.holders.at(i);
      if (away.contains(holding.holders[i])) holding.holders[i] = {};
    }
  }
  return both;
}

void check_reported_redundancy(const StoredShards& holdings, Violations& violations) {
  for (const auto& [block, holding] : holdings)
    if (count_held(holding) < holding.holders.size())
      violations.add(Oracle::kStatus, "the status found nothing missing, but {}",
                     text_of(block, holding));
}

void check_called_spread(const StoredShards& holdings, const placement::ClusterMap& map,
                         Violations& violations) {
  for (const auto& [block, holding] : holdings) {
    if (holding.holders.size() <= holding.needed) continue;
    std::map<std::string, size_t> zones;
    for (const NodeId node : holding.holders)
      if (const auto* known = map.find(node)) ++zones[placement::zone_of(*known)];
    for (const auto& [zone, shards] : zones)
      if (holding.holders.size() - shards < holding.needed)
        violations.add(Oracle::kStatus,
                       "the status had no word on zones, but block {} has {} of {} shards in {}",
                       block, shards, holding.holders.size(), zone);
  }
}

void check_may_stop(const StoredShards& holdings, const std::set<NodeId>& servers,
                    Violations& violations) {
  for (const auto& [block, holding] : holdings)
    if (count_held(holding) >= holding.needed && count_held(holding, servers) < holding.needed)
      violations.add(Oracle::kStatus, "ok-to-stop said yes, but {}; {} would be left",
                     text_of(block, holding), count_held(holding, servers));
}

void check_called_empty(const StoredShards& holdings, NodeId server, Violations& violations) {
  for (const auto& [block, holding] : holdings)
    if (std::ranges::count(holding.holders, server) > 0)
      violations.add(Oracle::kStatus,
                     "a drain called node {} empty, but block {} has a shard there", server, block);
}

void check_urgent_repaired(const StoredShards& holdings, const std::set<NodeId>& spare,
                           Violations& violations) {
  for (const auto& [block, holding] : holdings) {
    const uint32_t held = count_held(holding);
    if (holding.log || held == holding.holders.size()) continue;
    const bool has_place = std::ranges::any_of(
        spare, [&](NodeId node) { return std::ranges::count(holding.holders, node) == 0; });
    if (held == holding.needed && has_place)
      violations.add(Oracle::kRepairBound,
                     "{}: it is still without a margin, though a server could take a shard",
                     text_of(block, holding));
  }
}

}  // namespace dogfs::sim
