#include "nodes/metadata/leader/shard_comparison.h"

#include <algorithm>
#include <map>

#include "core/namespace/store/tables.h"
#include "core/proto/cluster_messages.h"
#include "core/repair/rows.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kDoubtfulMax = 1000;

using metadata::BlockRow;
using metadata::ShardRow;

// By block, index and generation; the checksum.
using Named = std::map<std::tuple<uint64_t, uint32_t, uint64_t>, uint32_t>;

Named named_in(const proto::ShardReportRequest& page) {
  Named named;
  for (const auto& shard : page.shards)
    named[{shard.block.value, shard.shard, shard.generation.value}] = shard.checksum;
  return named;
}

void add_doubtful(BlockId id, const BlockRow& row, uint32_t index, proto::ShardReportReply& reply) {
  reply.doubtful.push_back({.block = id, .index = index, .generation = row.generation});
}

// Older builds report no append logs. So the server is told of each that it must have.
void ask_for_logs(BlockId id, const BlockRow& row, NodeId node, proto::ShardReportReply& reply) {
  if (row.is_garbage()) return;
  for (uint32_t i = 0; i < row.shards.size(); ++i) {
    const ShardRow& copy = row.shards[i];
    const bool held = row.unsealed() ? row.append->begun && !copy.lost : copy.durable;
    if (copy.node == node && held) add_doubtful(id, row, i, reply);
  }
}

void compare_block(BlockId id, const BlockRow& row, NodeId node, const Named& named,
                   proto::ShardReportReply& reply) {
  if (row.has_log()) return ask_for_logs(id, row, node, reply);
  if (row.state != metadata::BlockState::kSealed) return;
  for (uint32_t i = 0; i < row.shards.size(); ++i) {
    const ShardRow& shard = row.shards[i];
    if (shard.node != node || !(shard.durable || shard.lost)) continue;
    const auto found = named.find({id.value, i, row.generation.value});
    const bool there = found != named.end() && found->second == shard.checksum;
    if (there == shard.durable) continue;
    if (!there) ++reply.missing;
    add_doubtful(id, row, i, reply);
  }
}

// A converted log stays known while it waits for its deletion.
void strike_known(BlockId id, const BlockRow& row, NodeId node, Named& named) {
  const auto strike = [&](const std::vector<ShardRow>& shards, Generation generation) {
    for (uint32_t i = 0; i < shards.size(); ++i)
      if (shards[i].node == node) named.erase({id.value, i, generation.value});
  };
  strike(row.shards, row.generation);
  if (!row.append) return;
  for (const metadata::FormerRow& former : row.append->former)
    if (row.append->is_log(former.generation)) strike(former.shards, former.generation);
}

}  // namespace

bool takes_more_doubts(const proto::ShardReportReply& reply) {
  return reply.doubtful.size() < kDoubtfulMax;
}

std::vector<metadata::StrayShard> compare(const metadata::StateMachine& state,
                                          const proto::ShardReportRequest& page,
                                          metadata::RowBudget budget,
                                          proto::ShardReportReply& reply) {
  const NodeId node = page.node;
  const uint64_t resumed = reply.checked.value;
  const BlockId after = std::max(page.after, reply.checked);
  const BlockId end(page.last ? UINT64_MAX : page.upto.value);
  Named named = named_in(page);
  // The page before may have ended between two shards of one block.
  if (const auto row = state.tables().block(after)) strike_known(after, *row, node, named);
  const auto visit = [&](BlockId id, const BlockRow& row) {
    compare_block(id, row, node, named, reply);
    strike_known(id, row, node, named);
    if (!takes_more_doubts(reply)) budget.end();
  };
  const BlockId checked = repair::visit_blocks(state, after, budget, visit, end);
  reply.checked = checked;

  std::vector<metadata::StrayShard> unknown;
  for (const auto& [name, checksum] : named) {
    const auto& [block, index, generation] = name;
    if (block > resumed && (!checked || block <= checked.value))
      unknown.push_back({.block = BlockId(block),
                         .index = index,
                         .generation = Generation(generation),
                         .until = {}});
  }
  reply.unknown += unknown.size();
  return unknown;
}

}  // namespace dogfs::nodes
