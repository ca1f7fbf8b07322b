#include "nodes/chunk/rewriting/block_copier.h"

#include <algorithm>
#include <utility>

#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/rpc/waits.h"
#include "nodes/transport/block_reader.h"
#include "nodes/transport/block_writer.h"
#include "nodes/transport/held_work.h"
#include "nodes/transport/open_commands.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kCopierCallLimit = waits::kCommit;
constexpr Duration kCopierShardLag =
    waits::kShardLag;  // a server this far behind is given up, unless it is needed
constexpr Duration kCopierReadHedge = waits::kHedge;
constexpr Duration kCopierReadLimit = waits::kOperation;
constexpr Duration kCopierCommitPause = 300ms;
constexpr int kCopierCommitWaitsMax = 100;
constexpr size_t kCopierBatchBytes = 1 * limits::kMiB;

Task<Result<Buffer>> read_joined(std::shared_ptr<BlockReader> reader, uint64_t offset,
                                 size_t length) {
  const uint64_t end = reader->block().block_length;
  if (length > end || offset > end - length)
    co_return fail(Code::kInvalid, "block {} does not have {} bytes at offset {}",
                   reader->block().block, length, offset);
  CO_TRY(bytes, co_await reader->read({offset, length}));
  co_return Buffer::join(bytes.pieces);
}

Task<Result<metadata::CommittedBlock>> feed_writer(BlockWriter& writer, BlockCopier::Copy copy) {
  const size_t stripe = size_t{copy.to.policy.data_shards()} * copy.to.cell_bytes;
  const size_t batch = std::max<size_t>(1, kCopierBatchBytes / stripe) * stripe;
  for (uint64_t at = 0; at < copy.to.next.length; at += batch) {
    const uint64_t end = std::min<uint64_t>(at + batch, copy.to.next.length);
    std::vector<Buffer> parts;
    for (uint64_t from = at; from < end; from += limits::kShardReadBytesMax / 2) {
      CO_TRY(bytes, co_await copy.read(from, std::min(limits::kShardReadBytesMax / 2, end - from)));
      parts.push_back(std::move(bytes));
    }
    CO_TRY_VOID(co_await writer.write(Buffer::join(parts)));
  }
  writer.end();
  co_return co_await writer.settle();
}

}  // namespace

Task<Result<metadata::ConversionBegun>> BlockCopier::place(metadata::Operation operation) {
  CO_TRY(reply, co_await execute_openly(parts_.metadata, std::move(operation), kCopierCallLimit));
  auto* begun = std::get_if<metadata::ConversionBegun>(&reply);
  if (begun == nullptr || begun->cell_bytes == 0)
    co_return fail(Code::kCorrupt, "the metadata server answered another question");
  co_return std::move(*begun);
}

Task<Result<std::vector<metadata::DurableShard>>> BlockCopier::write(Copy copy) {
  const placement::Policy& policy = copy.to.policy;
  CO_TRY(codec, ec::Codec::create(policy.data_shards(), policy.parity_shards()));
  BlockFormat format{.cluster = parts_.cluster,
                     .policy = policy,
                     .shape = {policy.data_shards(), policy.parity_shards(), copy.to.cell_bytes},
                     .codec = std::make_shared<const ec::Codec>(std::move(codec)),
                     .file = copy.file,
                     .needed = copy.needs_all_shards ? copy.to.next.shards.size() : 0};
  format.room_use = copy.room_use;
  const auto writer = std::make_shared<BlockWriter>(
      ShardSender::Parts{parts_.env, parts_.rpc, health_, copied_bytes_}, kCopierShardLag, format,
      copy.to.next);
  Result<metadata::CommittedBlock> written = fail(Code::kUnavailable, "not written");
  co_await nursery(parts_.env,
                   [&](Nursery& children) { return stream(children, writer, copy, written); });
  if (!written) co_return fail(std::move(written).error());
  co_return std::move(written->shards);
}

Task<> BlockCopier::stream(Nursery& children, std::shared_ptr<BlockWriter> writer, Copy copy,
                           Result<metadata::CommittedBlock>& written) {
  children.spawn(BlockWriter::run(writer));
  written = co_await feed_writer(*writer, copy);
  writer->stop();
}

Task<Result<void>> BlockCopier::convert(Copy copy) {
  metadata::CommitConversion commit{copy.to.next.block, copy.to.next.generation, {}};
  CO_TRY(shards, co_await write(std::move(copy)));
  commit.shards = std::move(shards);
  while (parts_.env.buggify(kRewriteHeldUp)) co_await parts_.env.sleep(kHoldUpStep);
  // The commit of a weakening takes steps, in which the block's files and snapshots are asked
  // again.
  for (int pauses = 0; pauses < kCopierCommitWaitsMax;) {
    CO_TRY(reply, co_await execute_openly(parts_.metadata, commit, kCopierCallLimit));
    const auto* step = std::get_if<metadata::StepTaken>(&reply);
    if (step == nullptr) co_return Result<void>();
    if (step->entries > 0) continue;
    ++pauses;
    co_await parts_.env.sleep(kCopierCommitPause);
  }
  co_return fail(Code::kUnavailable, "the snapshots of block {} were not checked in time",
                 commit.block);
}

Task<Result<metadata::LocatedBlock>> BlockCopier::locate(BlockId block) {
  Session session(parts_.env, parts_.metadata, kCopierCallLimit, std::nullopt);
  CO_TRY(found, co_await session.query_for<metadata::LocatedBlock>(metadata::BlockQuery{block}));
  co_return std::move(found.value);
}

Result<BlockCopier::Read> BlockCopier::reader_of(const metadata::LocatedBlock& block) {
  TRY(reader, BlockReader::create({parts_.env, reads_, health_, kCopierReadHedge, kCopierReadLimit},
                                  block, block.cell_bytes));
  return Read(std::bind_front(read_joined, std::move(reader)));
}

}  // namespace dogfs::nodes
