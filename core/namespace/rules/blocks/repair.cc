#include "core/namespace/rules/blocks/repair.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/namespace/rules/stale_work.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/recoded_generation.h"

namespace dogfs::metadata {
namespace {

Result<BlockRow> repairable_block_row(const Tables& tables, const CommitRepair& operation) {
  auto row = tables.block(operation.block);
  if (!row || row->is_garbage()) {
    return fail(Code::kNotFound, "block {} was removed", operation.block);
  }
  const bool is_recoded = row->state != BlockState::kSealed || row->has_log() ||
                          row->generation != operation.generation;
  if (!is_stale(StaleWork::kRepairGeneration, is_recoded) &&
      !is_stale(StaleWork::kRepairPlacement, row->placement_version != operation.placement))
    return *std::move(row);
  return fail(Code::kPrecondition,
              "block {} has changed since its repair began: it is at generation {}, placement {}",
              operation.block, row->generation, row->placement_version);
}

// Refuses a server that is no longer live or suspect: it may have died with the new shard.
Result<> check_rebuilt_on(const Tables& tables, const RebuiltShard& shard) {
  const auto* node = tables.map().find(shard.node);
  const bool there = node != nullptr && node->kind == placement::NodeKind::kChunk &&
                     node->state <= placement::NodeState::kSuspect;
  if (!is_stale(StaleWork::kRepairTarget, !there)) return {};
  return fail(Code::kPrecondition, "node {} is no chunk server that takes shards", shard.node);
}

// Enters the rebuilt shard in the row. One server has at most one shard of a block.
Result<> put_shard(const Tables& tables, BlockRow& row, const RebuiltShard& shard) {
  if (shard.index >= row.shards.size()) {
    return fail(Code::kInvalid, "the block has {} shards, and no shard {}", row.shards.size(),
                shard.index);
  }
  TRY_VOID(check_rebuilt_on(tables, shard));
  for (uint32_t i = 0; i < row.shards.size(); ++i) {
    if (i == shard.index || row.shards[i].node != shard.node) continue;
    return fail(Code::kPrecondition, "node {} has shard {} of the block already", shard.node, i);
  }
  ShardRow& known = row.shards[shard.index];
  if ((known.durable || known.lost) && known.checksum != shard.checksum) {
    return fail(Code::kCorrupt, "shard {} was rebuilt with checksum {:08x}; it had {:08x}",
                shard.index, shard.checksum, known.checksum);
  }
  known = {.node = shard.node, .durable = true, .lost = false, .checksum = shard.checksum};
  return {};
}

// Whether the row has, or may yet need, a shard of that generation on that node. True for every
// shard of an unsealed or garbage block, which other operations clean up.
bool is_named(const BlockRow& row, NodeId node, const StrayShard& shard) {
  if (row.state != BlockState::kSealed || shard.generation > row.generation) return true;
  if (shard.generation == row.generation) {
    return shard.index < row.shards.size() && row.shards[shard.index].node == node;
  }
  return row.append && std::ranges::find(row.append->former, shard.generation,
                                         &FormerRow::generation) != row.append->former.end();
}

// Whether the shard is from an abandoned re-encoding: an orphan, despite its higher generation.
bool is_abandoned_recoding(const Tables& tables, const BlockRow& row, const StrayShard& shard) {
  const Generation generation = shard.generation;
  if (row.state != BlockState::kSealed || generation <= row.generation ||
      recoded_in(generation) != tables.settings().settings.incarnation ||
      counter_of(BlockId(generation.value >> kSlotBits)) >=
          tables.slot(slot_of(shard.block)).next_block)
    return false;
  return !row.append ||
         ((!row.append->next || row.append->next->generation != generation) &&
          std::ranges::count(row.append->former, generation, &FormerRow::generation) == 0);
}

// The highest placement version at which the shard is an orphan; nothing if it may be in use.
std::optional<PlacementVersion> orphan_until(const Tables& tables, NodeId node,
                                             const StrayShard& shard) {
  if (const auto row = tables.block(shard.block)) {
    if (is_named(*row, node, shard) && !is_abandoned_recoding(tables, *row, shard))
      return std::nullopt;
    return shard.generation == row->generation ? row->placement_version : kAnyPlacement;
  }
  // A block without a row is an orphan only if this incarnation allocated it. Blocks that an import
  // or a forced recovery left may be needed for a rescue, and ids above the counter are unknown
  // here.
  const bool allocated = incarnation_of(shard.block) == tables.settings().settings.incarnation &&
                         counter_of(shard.block) < tables.slot(slot_of(shard.block)).next_block;
  return allocated ? std::optional(kAnyPlacement) : std::nullopt;
}

}  // namespace

bool is_needed_copy(const Tables& tables, const StrayShard& shard) {
  const auto row = tables.block(shard.block);
  if (!row || row->state != BlockState::kSealed || row->has_log() ||
      row->generation != shard.generation || !has_cluster_version(tables, kNeededDataVersion))
    return false;
  const auto answers = [&](const ShardRow& named) {
    const auto* node = tables.map().find(named.node);
    return named.durable && node != nullptr &&
           (node->state == placement::NodeState::kLive ||
            node->state == placement::NodeState::kDraining);
  };
  return shard.index < row->shards.size() && !answers(row->shards[shard.index]) &&
         std::cmp_less(std::ranges::count_if(row->shards, answers), row->policy.data_shards());
}

Response apply(Tables& tables, const EntryContext&, const CommitRepair& operation) {
  TRY(row, repairable_block_row(tables, operation));
  if (operation.shards.empty()) return fail(Code::kInvalid, "the repair names no shard");
  // Clear all old places first, because two shards may have swapped servers.
  for (const RebuiltShard& shard : operation.shards) {
    if (shard.index < row.shards.size()) row.shards[shard.index].node = {};
  }
  for (const RebuiltShard& shard : operation.shards) TRY_VOID(put_shard(tables, row, shard));
  row.placement_version = row.placement_version.next();
  tables.put(operation.block, row);
  return Done{};
}

Response apply(Tables& tables, const EntryContext&, const OrderStrays& operation) {
  if (operation.shards.size() > limits::kDeletionsPerEntry) {
    return fail(Code::kTooLarge, "the order names {} shards; at most {} are allowed",
                operation.shards.size(), limits::kDeletionsPerEntry);
  }
  StraysOrdered out;
  for (StrayShard shard : operation.shards) {
    const auto until = orphan_until(tables, operation.node, shard);
    if (is_stale(StaleWork::kOrphanAdopted, !until) ||
        is_stale(StaleWork::kOrphanNeeded, is_needed_copy(tables, shard)))
      continue;
    shard.until = *until;
    out.shards.push_back(shard);
  }
  return out;
}

}  // namespace dogfs::metadata
