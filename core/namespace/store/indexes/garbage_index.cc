#include "core/namespace/store/indexes/garbage_index.h"

#include "core/base/limits.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {
namespace {

// Appends the shards that have a server to `out`. `bytes` is the size of each shard.
void add_placed_shards(const std::vector<ShardRow>& shards, Generation generation, uint64_t bytes,
                       std::vector<GarbageShard>& out) {
  out.reserve(out.size() + shards.size());
  for (uint32_t i = 0; i < shards.size(); ++i) {
    if (!shards[i].node) continue;
    out.push_back({.index = i, .node = shards[i].node, .generation = generation, .bytes = bytes});
  }
}

void add_former_shards(const BlockRow& row, const FormerRow& former,
                       std::vector<GarbageShard>& out) {
  add_placed_shards(former.shards, former.generation, row.former_shard_bytes(former), out);
}

void note_in_block_set(BlockSet& blocks, BlockId block, int sign) {
  sign > 0 ? blocks.insert(block) : void(blocks.erase(block));
}

}  // namespace

std::vector<GarbageShard> former_shards(const BlockRow& row, const FormerRow& former) {
  std::vector<GarbageShard> out;
  add_former_shards(row, former, out);
  return out;
}

std::vector<GarbageShard> garbage_shards(const BlockRow& row) {
  std::vector<GarbageShard> out;
  const uint64_t k = row.policy.data_shards();
  add_placed_shards(row.shards, row.generation, (row.length + k - 1) / k, out);
  if (!row.append) return out;
  for (const FormerRow& former : row.append->former) add_former_shards(row, former, out);
  return out;
}

std::vector<GarbageShard> ordered_shards(const BlockRow& row) {
  if (row.state == BlockState::kOrdered) return garbage_shards(row);
  std::vector<GarbageShard> out;
  if (row.is_garbage() || !row.append) return out;
  for (const FormerRow& former : row.append->former)
    if (former.ordered) add_former_shards(row, former, out);
  return out;
}

void GarbageIndex::account(BlockId block, std::string_view value, int sign) {
  const BlockState state = peek_block_state(value);
  if (state != BlockState::kGarbage && state != BlockState::kOrdered && !peek_append(value)) return;
  const auto row = must_decode<BlockRow>(value);
  if (row.is_garbage())
    return account_shards(block, garbage_shards(row), state == BlockState::kOrdered, sign);
  for (const FormerRow& former : row.append->former)
    account_shards(block, former_shards(row, former), former.ordered, sign);
  if (row.awaits_conversion() && row.append->former.size() >= limits::kFormerGenerationsMax)
    note_in_block_set(held_up_, block, sign);
}

void GarbageIndex::account_shards(BlockId block, const std::vector<GarbageShard>& shards,
                                  bool ordered, int sign) {
  if (!ordered) note_in_block_set(waiting_, block, sign);
  for (const GarbageShard& shard : shards) {
    Server& server = servers_[shard.node];
    count(ordered ? server.ordered_bytes : server.waiting_bytes, sign, shard.bytes);
    if (ordered) note_in_block_set(server.ordered, block, sign);
    if (sign < 0 && server == Server()) servers_.erase(shard.node);
  }
}

}  // namespace dogfs::metadata
