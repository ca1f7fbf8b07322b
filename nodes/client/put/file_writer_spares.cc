// The part of FileWriter that sends late shards to spare servers.

#include <algorithm>

#include "core/env/nursery.h"
#include "nodes/client/put/file_writer.h"
#include "nodes/transport/server_health.h"

namespace dogfs::nodes {
namespace {

Task<Result<metadata::CommittedBlock>> write_whole(std::shared_ptr<BlockWriter> writer,
                                                   std::vector<Buffer> batches) {
  for (Buffer& batch : batches) CO_TRY_VOID(co_await writer->write(std::move(batch)));
  writer->end();
  co_return co_await writer->settle();
}

}  // namespace

Task<std::vector<uint32_t>> FileWriter::move_late_shards(BlockId id, std::vector<uint32_t> late,
                                                         bool needed) {
  const auto block =
      std::ranges::find(blocks_, id, [](const Block& each) { return each.writer->placed().block; });
  // Spare servers are written from memory, so the block's bytes must have been kept.
  if (block == blocks_.end() || !block->kept ||
      (!block->ended && block->writer->placed().length > write_memory()))
    co_return std::vector<uint32_t>();
  auto answer = co_await parts_.session.execute_for<metadata::BlocksAllocated>(
      metadata::PlaceLateShards{upload_.file, upload_.epoch, id, late,
                                parts_.health.doubtful_servers(parts_.env.now()), needed});
  // The metadata may already name spare servers, so give up the late shards on the old servers.
  if (!answer && answer.error().is(Code::kUnknown)) co_return late;
  if (!answer) co_return std::vector<uint32_t>();
  if (answer->value.blocks.size() != 1 || answer->value.blocks.front().block != id) co_return late;
  metadata::PlacedBlock& spares = answer->value.blocks.front();
  std::erase_if(spares.shards, [&](const metadata::PlacedShard& shard) {
    return std::ranges::count(late, shard.index) == 0;
  });
  std::vector<uint32_t> moved;
  moved.reserve(spares.shards.size());
  for (const metadata::PlacedShard& shard : spares.shards) moved.push_back(shard.index);
  if (!moved.empty()) block->spares = std::move(spares);
  co_return moved;
}

// Writes the oldest block's late shards. If the spare servers fail or are late, too, it is
// committed without them, and repaired. kUnavailable: too few shards are left for that, or
// stand-ins would store the block sooner than the spares that it needs.
Task<Result<void>> FileWriter::write_to_spares(Nursery& children,
                                               metadata::CommittedBlock& settled) {
  Block& block = blocks_.front();
  if (block.spares && block.kept) {
    BlockFormat format = block.writer->format();
    const bool has_enough = settled.shards.size() >= block.writer->required();
    if (has_enough || settled.shards.size() < format.stand_in_servers) format.stand_in_servers = 0;
    format.needed = 1;
    format.spares = true;
    if (has_enough || format.stand_in_servers != 0)
      format.dispensable_below_rate = block.writer->rate_per_server();
    format.usual_round_trip = block.writer->usual_round_trip();
    const Duration lag = parts_.options.shard_lag;
    const auto writer = std::make_shared<BlockWriter>(sender_parts(), lag, std::move(format),
                                                      *std::exchange(block.spares, std::nullopt));
    children.spawn(BlockWriter::run(writer));
    const auto written = co_await write_whole(writer, block.batches);
    writer->stop();
    if (written)
      settled.shards.insert(settled.shards.end(), written->shards.begin(), written->shards.end());
    if (settled.shards.size() < block.writer->required())
      for (const NodeId server : writer->failed_servers())
        parts_.health.was_missed(server, parts_.env.now());
    std::ranges::sort(settled.shards, {}, &metadata::DurableShard::index);
  }
  if (settled.shards.size() >= block.writer->required()) co_return Result<void>();
  co_return fail(Code::kUnavailable,
                 "only {} chunk servers could take the block, and {} are needed: its other servers "
                 "and their spares were late",
                 settled.shards.size(), block.writer->required());
}

}  // namespace dogfs::nodes
