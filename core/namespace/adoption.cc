#include "core/namespace/adoption.h"

#include <algorithm>

namespace dogfs::metadata {
namespace {

bool server_is_there(const Tables& tables, NodeId id) {
  const auto* node = tables.map().find(id);
  return node != nullptr && node->kind == placement::NodeKind::kChunk &&
         node->state != placement::NodeState::kDead && node->state != placement::NodeState::kGone;
}

}  // namespace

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

std::optional<BlockRow> adopted(const Tables& tables, const FoundShard& shard) {
  if (!is_ahead_of_row(tables, shard) || !server_is_there(tables, shard.node)) return std::nullopt;
  BlockRow row = *tables.block(shard.block);
  ShardRow& known = row.shards[shard.index];
  // A server that was being emptied at the export keeps that state, though it may be long gone.
  const bool stays = server_is_there(tables, known.node) &&
                     tables.map().find(known.node)->state != placement::NodeState::kDraining;
  if (known.durable && stays) return std::nullopt;
  // A row names a server once. The shard that has left this one is now missing on the other.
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
    if (const auto row = adopted(tables, shard)) tables.put(shard.block, *row);
  }
  return Done{};
}

}  // namespace dogfs::metadata
