#include "core/namespace/rules/blocks/adoption.h"

#include <algorithm>
#include <set>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/conversions.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/open_logs.h"
#include "core/namespace/rules/rewriting/recoding.h"
#include "core/namespace/store/recoded_generation.h"

namespace dogfs::metadata {
namespace {

// Seals the block at the length that the lost metadata had given it. Its replicas are not asked,
// because they may be deleted.
Response seal_at(Tables& tables, const EntryContext& entry, BlockId id, uint64_t length) {
  const FileHandle file = tables.block(id)->append->file;
  Response reply = apply(tables, entry, BeginSeal{.file = file, .block = id});
  const auto* begun = reply ? std::get_if<SealBegun>(&*reply) : nullptr;
  if (begun == nullptr) return reply;
  FixAppend fix{.file = file, .block = id, .epoch = begun->epoch, .length = length, .holders = {}};
  for (const PlacedShard& replica : begun->block.shards) fix.holders.push_back(replica.index);
  return apply(tables, entry, fix);
}

// Whether an earlier incarnation re-encoded the block, so no deletion of the shard is in flight.
bool is_recoded_since(const Tables& tables, const BlockRow& row, const FoundShard& shard) {
  const auto policy = recoded_policy(shard.generation);
  const ClusterSettings& settings = tables.settings().settings;
  if (!policy || shard.index >= policy->width() || shard.generation <= row.generation ||
      settings.cluster_version < kAgingVersion ||
      recoded_in(shard.generation) >= settings.incarnation || row.state == BlockState::kOpen)
    return false;
  return !row.append ||
         std::ranges::count(row.append->former, shard.generation, &FormerRow::generation) == 0;
}

}  // namespace

bool server_is_present(const Tables& tables, NodeId id) {
  const auto* node = tables.map().find(id);
  return node != nullptr && node->kind == placement::NodeKind::kChunk &&
         node->state != placement::NodeState::kDead && node->state != placement::NodeState::kGone;
}

bool is_ahead_of_row(const Tables& tables, const FoundShard& shard) {
  if (incarnation_of(shard.block) >= tables.settings().settings.incarnation) return false;
  const auto row = tables.block(shard.block);
  if (!row || row->state != BlockState::kSealed || row->has_log()) return false;
  if (row->generation != shard.generation || shard.index >= row->shards.size()) return false;
  const ShardRow& known = row->shards[shard.index];
  const bool in_place = known.node == shard.node && known.durable;
  return shard.placement > row->placement_version && !in_place && (known.durable || known.lost) &&
         known.checksum == shard.checksum;
}

std::optional<BlockRow> row_after_adoption(const Tables& tables, const FoundShard& shard) {
  if (!is_ahead_of_row(tables, shard) || !server_is_present(tables, shard.node))
    return std::nullopt;
  BlockRow row = *tables.block(shard.block);
  ShardRow& known = row.shards[shard.index];
  // A server that was draining at the export keeps that state, though it may be long gone.
  const bool stays = server_is_present(tables, known.node) &&
                     tables.map().find(known.node)->state != placement::NodeState::kDraining;
  if (known.durable && stays) return std::nullopt;
  // A row names each server once. If it has a missing shard on this server, the two swap servers.
  const auto left = std::ranges::find(row.shards, shard.node, &ShardRow::node);
  if (left != row.shards.end()) {
    if (left->durable) return std::nullopt;
    left->node = known.node;
  }
  known = {.node = shard.node, .durable = true, .lost = false, .checksum = shard.checksum};
  return row;
}

Response apply(Tables& tables, const EntryContext&, const AdoptShards& operation) {
  if (operation.shards.size() > limits::kVerdictsPerEntry) {
    return fail(Code::kTooLarge, "the adoption names {} shards; at most {} are allowed",
                operation.shards.size(), limits::kVerdictsPerEntry);
  }
  for (const FoundShard& shard : operation.shards) {
    if (const auto row = row_after_adoption(tables, shard)) tables.put(shard.block, *row);
  }
  return Done{};
}

bool is_converted_since(const Tables& tables, const FoundShard& shard) {
  if (incarnation_of(shard.block) >= tables.settings().settings.incarnation) return false;
  const auto row = tables.block(shard.block);
  if (!row || row->is_garbage()) return false;
  if (recoded_in(shard.generation)) return is_recoded_since(tables, *row, shard);
  if (!row->has_log()) return false;
  const AppendRow& append = *row->append;
  if (shard.generation <= kLogGeneration || shard.index >= append.target.width()) return false;
  // This cluster's own conversion attempts reuse those generation numbers, so check for collisions.
  const auto former = std::ranges::find(append.former, shard.generation, &FormerRow::generation);
  if (former != append.former.end()) return !former->ordered;
  if (!append.next || shard.generation == append.next->generation) return true;
  return shard.generation > append.next->generation &&
         append.former.size() < limits::kFormerGenerationsMax;
}

bool is_complete(const Tables& tables, const AdoptConversion& found) {
  if (found.shards.empty() || found.length == 0) return false;
  const FoundShard& first = found.shards.front();
  std::set<uint32_t> indices;
  std::set<NodeId> servers;
  for (const FoundShard& shard : found.shards) {
    if (shard.block != first.block || shard.generation != first.generation) return false;
    if (!is_converted_since(tables, shard) || !server_is_present(tables, shard.node)) return false;
    if (!indices.insert(shard.index).second || !servers.insert(shard.node).second) return false;
  }
  BlockRow row = *tables.block(first.block);
  const AppendRow& append = generations_of(row);
  if (recoded_in(first.generation) && append.former.size() >= limits::kFormerGenerationsMax)
    return false;
  const bool fits = row.unsealed()
                        ? append.claimed <= found.length && found.length <= append.capacity
                        : found.length == row.length;
  return fits && found.shards.size() >= append.policy_of(first.generation).data_shards();
}

Response apply(Tables& tables, const EntryContext& entry, const AdoptConversion& operation) {
  if (!is_complete(tables, operation)) return Done{};
  CommitConversion commit{.block = operation.shards.front().block,
                          .generation = operation.shards.front().generation,
                          .shards = {}};
  if (tables.block(commit.block)->has_log() &&
      !seal_at(tables, entry, commit.block, operation.length))
    return Done{};
  auto row = tables.block(commit.block);
  if (!row || row->state != BlockState::kSealed) return Done{};  // no file uses the block
  AppendRow& append = generations_of(*row);
  const placement::Policy policy = append.policy_of(commit.generation);
  // The imported files require the storage policy that the block had at the export.
  if (!row->converts_to && policy.is_weaker_than(row->unmarked_policy()))
    row->converts_to = row->unmarked_policy();
  if (policy.is_weaker_than(row->unmarked_policy())) row->marked_by = {};  // never withdrawn
  give_up_next(tables, append);
  std::erase_if(append.former,
                [&](const FormerRow& former) { return former.generation == commit.generation; });
  append.next = NextRow{
      .generation = commit.generation, .attempt = 1, .nodes = std::vector<NodeId>(policy.width())};
  for (const FoundShard& shard : operation.shards) {
    append.next->nodes[shard.index] = shard.node;
    row->placement_version = std::max(row->placement_version, shard.placement);
    commit.shards.push_back({.index = shard.index, .checksum = shard.checksum});
  }
  tables.put(commit.block, *row);
  return commit_conversion(tables, commit, policy.data_shards());
}

}  // namespace dogfs::metadata
