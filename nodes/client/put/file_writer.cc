#include "nodes/client/put/file_writer.h"

#include <algorithm>

#include "core/base/backoff.h"
#include "core/env/nursery.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/client/read/block_check.h"
#include "nodes/transport/overload/space_wait.h"
#include "nodes/transport/server_health.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kBatchBytes = 2 * limits::kMiB;
constexpr size_t kShortQueueBytes = 768 * limits::kKiB;
constexpr size_t kLongQueueBytes = 8 * limits::kMiB;
constexpr size_t kQueuedParityBytes = 8 * limits::kMiB;  // of all queues, when they hold runs
constexpr Duration kLongQueueFrom = 6ms;  // a round trip in which 1 Gbit/s empties a short queue
constexpr size_t kBlocksAtOnce = 2;
// A block is placed anew at most so often; the pauses outlast the time after which the leader
// stops placing blocks on a silent server.
constexpr int kAttemptsMax = 4;
constexpr int kSpaceWaitsMax = 32;  // other writers may take the space that has come back
constexpr Backoff kPlacementBackoff(300ms, 2400ms);
// A leader that was cut off calls sound servers suspect, until their next heartbeats get through.
constexpr Duration kServersReturnWithin = waits::kAnswer + waits::kSuspectAfter;
constexpr Backoff kAllocationBackoff(200ms, 800ms);

Task<Result<Session::At<metadata::BlocksAllocated>>> allocate_patiently(
    PutParts parts, metadata::AllocateBlocks wanted) {
  const Instant end =
      parts.env.now() + std::min(kServersReturnWithin, parts.options.operation_limit);
  for (Backoff pauses = kAllocationBackoff;;) {
    wanted.failed = parts.health.missed_servers(parts.env.now());
    auto allocated = co_await parts.session.execute_for<metadata::BlocksAllocated>(wanted);
    const Duration pause = pauses.next();
    if (allocated || !allocated.error().is(Code::kUnavailable) ||
        !allocated.error().is(ErrorReason::kNone) || parts.env.now() + pause > end)
      co_return allocated;
    co_await parts.env.sleep(pause);
  }
}

}  // namespace

FileWriter::FileWriter(const PutParts& parts, PutSource& source, const StoreOptions& options,
                       const metadata::UploadStarted& upload)
    : parts_(parts), source_(source), options_(options), upload_(upload) {}

FileWriter::~FileWriter() = default;

ShardSender::Parts FileWriter::sender_parts() const {
  return {parts_.env,          parts_.rpc,     parts_.health,
          parts_.copied_bytes, options_.trace, &parts_.session.calls()};
}

std::shared_ptr<BlockWriter> FileWriter::make_writer(metadata::PlacedBlock placed) {
  const BlockId id = placed.block;
  BlockFormat format = format_;
  // A block that cannot be written again has to wait for its servers.
  if (placed.length > write_memory() || attempts_ >= kAttemptsMax) format.stand_in_servers = 0;
  // On a long link, the faster connections must run ahead of the slowest, or the link is idle.
  // The data cells of a kept block cost no more memory.
  const auto is_far = [this](const metadata::PlacedShard& shard) {
    const auto link = parts_.rpc.estimate(Address::parse(shard.address).value_or(Address()));
    const bool measured = link.round_trip_min > Duration();
    return !link.local &&
           (measured ? link.round_trip_min : parts_.rpc.own_link().round_trip) > kLongQueueFrom;
  };
  if (write_memory() >= placed.length) {
    const size_t for_runs = std::min(
        2 * limits::kRunBytes, kQueuedParityBytes / (format.shape.k > 1 ? format.shape.m : 1));
    format.queue_bytes = std::ranges::any_of(placed.shards, is_far)
                             ? kLongQueueBytes
                             : std::max(format.queue_bytes, for_runs);
  }
  auto writer = std::make_shared<BlockWriter>(sender_parts(), parts_.options.shard_lag,
                                              std::move(format), std::move(placed));
  writer->on_late([this, id](std::vector<uint32_t> late, bool needed) {
    return move_late_shards(id, std::move(late), needed);
  });
  return writer;
}

Task<Result<WrittenBlocks>> FileWriter::write() {
  CO_TRY_VOID(choose_format(upload_.policy));
  const size_t stripe = format_.shape.stripe_bytes();
  batch_bytes_ = std::max<size_t>(1, kBatchBytes / stripe) * stripe;
  Result<void> stored;
  co_await nursery(parts_.env, [&](Nursery& children) { return store(children, stored); });
  CO_TRY_VOID(stored);
  co_return WrittenBlocks{committed_bytes_, deduplicated_bytes_, below_full_width_};
}

Result<void> FileWriter::choose_format(const placement::Policy& policy) {
  TRY(codec, ec::Codec::create(policy.data_shards(), policy.parity_shards()));
  format_ = {.cluster = parts_.rpc.identity().cluster,
             .policy = policy,
             .shape = {policy.data_shards(), policy.parity_shards(), upload_.cell_bytes},
             .codec = std::make_shared<const ec::Codec>(std::move(codec)),
             .file = upload_.file};
  if (options_.write_memory) format_.queue_bytes = kShortQueueBytes;
  TRY_VOID(ec::StripeLayout::create(format_.shape, upload_.block_bytes));
  return {};
}

Task<> FileWriter::store(Nursery& children, Result<void>& stored) {
  stored = co_await store_all(children);
  for (Block& block : blocks_) block.writer->stop();
}

Task<Result<void>> FileWriter::store_all(Nursery& children) {
  if (asks_first()) co_return co_await store_unknown(children);
  for (;;) {
    CO_TRY(batch, co_await source_.read_batch(batch_bytes_));
    if (batch.empty()) break;
    CO_TRY_VOID(co_await add(children, std::move(batch)));
  }
  if (!blocks_.empty() && !blocks_.back().ended) end_block(blocks_.back());
  co_return co_await settle_all(children);
}

Task<Result<void>> FileWriter::settle_all(Nursery& children) {
  while (!blocks_.empty()) CO_TRY_VOID(co_await settle_oldest(children));
  co_return Result<void>();
}

Task<Result<void>> FileWriter::add(Nursery& children, Buffer batch) {
  if (blocks_.empty() || blocks_.back().ended) {
    while (blocks_.size() >= kBlocksAtOnce) CO_TRY_VOID(co_await settle_oldest(children));
    CO_TRY_VOID(co_await open_block(children));
  }
  while (blocks_.size() > 1 && kept_bytes_ + batch.size() > write_memory())
    CO_TRY_VOID(co_await settle_oldest(children));
  Block& block = blocks_.back();
  const uint64_t capacity = block.writer->placed().length;
  const uint64_t room = capacity - block.length;
  if (batch.size() > room) {
    source_.carry(batch.suffix(room));
    batch = batch.slice(0, room);
  }
  keep(block, batch);
  block.length += batch.size();
  if (block.sum) co_await add_to_sum(parts_.env, block.sum, {batch});
  auto written = co_await block.writer->write(std::move(batch));
  // The block before has its space, and may not be kept. So it is committed before any wait.
  if (!written && written.error().is(Code::kNoSpace) && blocks_.size() > 1)
    CO_TRY_VOID(co_await settle_oldest(children));
  if (!written) CO_TRY_VOID(co_await write_again(children, std::move(written).error()));
  if (block.length == capacity) end_block(block);
  co_return Result<void>();
}

void FileWriter::keep(Block& block, Buffer batch) {
  if (!block.kept) return;
  kept_bytes_ += batch.size();
  block.batches.push_back(std::move(batch));
  // Until its servers accept the block, their queues hold these bytes anyway. Keeping them lets
  // even a large block wait for space.
  if (block.writer && !block.writer->is_accepted()) return;
  if (kept_bytes_ > write_memory()) {
    kept_bytes_ -= block.length + block.batches.back().size();
    block.batches.clear();
    block.kept = false;
  }
  CHECK(kept_bytes_ <= write_memory(), "{} bytes are kept", kept_bytes_);
}

void FileWriter::end_block(Block& block) {
  block.ended = true;
  block.writer->end();
}

Task<Result<void>> FileWriter::open_block(Nursery& children) {
  if (placed_.empty()) CO_TRY_VOID(co_await allocate());
  Block block;
  block.writer = make_writer(std::move(placed_.front()));
  block.sum = new_sum();
  placed_.pop_front();
  children.spawn(BlockWriter::run(block.writer));
  blocks_.push_back(std::move(block));
  co_return Result<void>();
}

Task<Result<void>> FileWriter::allocate() {
  const auto lengths = lengths_to_allocate();
  CO_TRY(placed, co_await place(end_of_blocks(), lengths));
  placed_.assign(placed.begin(), placed.end());
  co_return Result<void>();
}

Task<Result<std::vector<metadata::PlacedBlock>>> FileWriter::place(uint64_t file_offset,
                                                                   std::vector<uint64_t> lengths) {
  const size_t count = lengths.size();
  metadata::AllocateBlocks wanted{.file = upload_.file,
                                  .epoch = upload_.epoch,
                                  .file_offset = file_offset,
                                  .lengths = std::move(lengths),
                                  .takes_stand_in = true};
  CO_TRY(allocated, co_await allocate_patiently(parts_, std::move(wanted)));
  const placement::Policy& policy = allocated.value.policy;
  if (policy != upload_.policy && !policy.replicated())
    co_return fail(Code::kCorrupt, "the metadata server placed blocks as {}, not as {}",
                   policy.text(), upload_.policy.text());
  if (policy != format_.policy) CO_TRY_VOID(choose_format(policy));
  format_.stand_in_servers = allocated.value.stand_in_servers;
  auto& blocks = allocated.value.blocks;
  const bool sound = blocks.size() == count && std::ranges::all_of(blocks, [&](const auto& block) {
                       return block.length > 0 && block.length <= upload_.block_bytes &&
                              std::ranges::all_of(block.shards, [&](const auto& shard) {
                                return shard.index < format_.policy.width();
                              });
                     });
  if (!sound)
    co_return fail(Code::kCorrupt,
                   "the metadata server placed {} blocks for {}, or impossible ones", blocks.size(),
                   count);
  co_return std::move(blocks);
}

uint64_t FileWriter::end_of_blocks() const {
  if (blocks_.empty()) return committed_bytes_;
  const auto& last = blocks_.back().writer->placed();
  return last.file_offset + last.length;
}

// Twice as many each time, so that a small file does not allocate in vain nor a large one ask
// often; what is left of it, when the size is known.
std::vector<uint64_t> FileWriter::lengths_to_allocate() {
  const uint64_t begin = end_of_blocks();
  const uint64_t block_bytes = upload_.block_bytes;
  allocated_at_once_ = std::clamp<size_t>(2 * allocated_at_once_, 1, limits::kBlocksPerAllocation);
  if (options_.size.value_or(0) <= begin)
    return std::vector<uint64_t>(allocated_at_once_, block_bytes);
  std::vector<uint64_t> lengths;
  for (uint64_t left = *options_.size - begin;
       left > 0 && lengths.size() < limits::kBlocksPerAllocation; left -= lengths.back())
    lengths.push_back(std::min(left, block_bytes));
  return lengths;
}

// Commits the oldest block, or writes it again: then it is still the oldest.
Task<Result<void>> FileWriter::settle_oldest(Nursery& children) {
  auto settled = co_await blocks_.front().writer->settle();
  if (!settled) co_return co_await write_again(children, std::move(settled).error());
  if (auto enough = co_await write_to_spares(children, *settled); !enough)
    co_return co_await write_again(children, std::move(enough).error());
  const uint64_t length = settled->length;
  const bool full_width = settled->shards.size() == blocks_.front().writer->format().policy.width();
  if (blocks_.front().sum) settled->digest = blocks_.front().sum->digest();
  metadata::CommitBlocks commit{.file = upload_.file, .epoch = upload_.epoch, .blocks = {}};
  commit.blocks.push_back(std::move(*settled));
  CO_TRY_VOID(co_await commit_block(std::move(commit)));
  Block& block = blocks_.front();
  block.writer->stop();
  if (block.kept) kept_bytes_ -= block.length;
  blocks_.pop_front();
  attempts_ = space_waits_ = 0;
  committed_bytes_ += length;
  if (!full_width) ++below_full_width_;
  if (options_.progress) options_.progress(source_.plain_bytes(committed_bytes_));
  co_return Result<void>();
}

Task<Result<void>> FileWriter::write_again(Nursery& children, Error why) {
  for (;;) {
    for (const Block& block : blocks_)
      for (const NodeId server : block.writer->failed_servers())
        parts_.health.was_missed(server, parts_.env.now());
    const bool kept = std::ranges::all_of(blocks_, &Block::kept);
    if (!kept || ++attempts_ > kAttemptsMax) co_return fail(std::move(why));
    parts_.env.log().info("a block is placed again: {}", why);
    for (Block& block : blocks_) block.writer->stop();
    if (why.is(Code::kNoSpace) && !co_await await_space()) co_return fail(std::move(why));
    if (attempts_ > 0) co_await parts_.env.sleep(kPlacementBackoff.after(attempts_ - 1));
    CO_TRY_VOID(co_await place_again(children));
    auto rewritten = co_await rewrite();
    if (rewritten) co_return rewritten;
    why = std::move(rewritten).error();
  }
}

// False: no space will come. The first refusal is not waited out, since placing the blocks again
// may find other servers, and frees the shards of that attempt.
Task<bool> FileWriter::await_space() {
  if (!options_.waits_for_space) co_return false;
  if (attempts_ == 1) co_return true;
  WantedSpace wanted{.servers = static_cast<uint32_t>(blocks_.front().writer->required())};
  for (const Block& block : blocks_)
    wanted.bytes += block.writer->placed().length / block.writer->format().policy.data_shards();
  wanted.device_class = blocks_.front().writer->format().policy.device_class();
  const SpaceWaitEnd end = co_await wait_for_space(parts_.session.calls(), wanted);
  if (end == SpaceWaitEnd::kCameBack && ++space_waits_ < kSpaceWaitsMax) attempts_ = 0;
  co_return end != SpaceWaitEnd::kStaysFull;
}

// The blocks that were allocated from the oldest on are given back for new ones.
Task<Result<void>> FileWriter::place_again(Nursery& children) {
  std::vector<uint64_t> lengths;
  for (const Block& block : blocks_) lengths.push_back(block.writer->placed().length);
  placed_.clear();
  const uint64_t begin = blocks_.front().writer->placed().file_offset;
  CO_TRY(placed, co_await place(begin, std::move(lengths)));
  for (size_t i = 0; i < blocks_.size(); ++i) {
    blocks_[i].writer = make_writer(std::move(placed[i]));
    blocks_[i].spares.reset();
    children.spawn(BlockWriter::run(blocks_[i].writer));
  }
  co_return Result<void>();
}

Task<Result<void>> FileWriter::rewrite() {
  for (Block& block : blocks_) {
    for (const Buffer& batch : block.batches) CO_TRY_VOID(co_await block.writer->write(batch));
    if (block.ended) block.writer->end();
  }
  co_return Result<void>();
}

}  // namespace dogfs::nodes
