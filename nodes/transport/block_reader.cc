#include "nodes/transport/block_reader.h"

#include <algorithm>
#include <array>

#include "core/base/checksum_combine.h"
#include "core/base/limits.h"
#include "core/env/compute.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/proto/chunk.pb.h"
#include "core/rpc/client.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/server_name.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kRetryPause = 200ms;

// The boundary between units of this size that is nearest to the middle of a range which is not
// empty; nothing when the range lies in one unit.
std::optional<uint64_t> middle_boundary(ec::ByteRange range, uint64_t unit) {
  const uint64_t first = range.offset / unit;
  const uint64_t last = (range.end() - 1) / unit;
  if (first == last) return std::nullopt;
  return (first + last + 1) / 2 * unit;
}

}  // namespace

Result<std::shared_ptr<BlockReader>> BlockReader::create(const Parts& parts,
                                                         metadata::LocatedBlock block,
                                                         uint32_t cell_bytes) {
  const uint32_t k = block.policy.data_shards();
  const uint32_t m = block.policy.parity_shards();
  TRY(layout, ec::StripeLayout::create({k, m, cell_bytes}, block.block_length));
  TRY(codec, ec::Codec::create(k, m));
  for (const auto& shard : block.shards)
    if (shard.index >= k + m)
      return fail(Code::kCorrupt, "block {} has a shard {} of {}", block.block, shard.index, k + m);
  return std::shared_ptr<BlockReader>(
      new BlockReader(parts, std::move(block), layout, std::move(codec)));
}

BlockReader::BlockReader(const Parts& parts, metadata::LocatedBlock block, ec::StripeLayout layout,
                         ec::Codec codec)
    : parts_(parts),
      block_(std::move(block)),
      layout_(layout),
      codec_(std::make_shared<const ec::Codec>(std::move(codec))) {}

Task<Result<BlockBytes>> BlockReader::read(ec::ByteRange range) {
  return perform(range, {}, parts_.env.now() + parts_.limit);
}

Task<Result<std::vector<Buffer>>> BlockReader::decode_shards(std::vector<uint32_t> shards,
                                                             ec::ByteRange range) {
  CHECK(!shards.empty());
  CO_TRY(decoded, co_await perform(range, std::move(shards), parts_.env.now() + parts_.limit));
  co_return std::move(decoded.pieces);
}

Result<ec::ReadPlan> BlockReader::plan_for(const Progress& progress,
                                           std::span<const uint32_t> usable) const {
  if (progress.shards.empty()) return ec::ReadPlan::create(layout_, progress.range, usable);
  return ec::ReadPlan::for_shards(layout_, progress.range, progress.shards, usable);
}

Task<Result<BlockBytes>> BlockReader::perform(ec::ByteRange range, std::vector<uint32_t> shards,
                                              Instant deadline) {
  Progress progress(parts_.env, range, deadline);
  progress.shards = std::move(shards);
  Result<ec::ReadPlan> gathered = fail(Code::kUnavailable, "not read");
  // What is still asked for when enough has come is cancelled with the nursery.
  co_await nursery(parts_.env,
                   [&](Nursery& children) { return gather(children, progress, gathered); });
  if (gathered) co_return co_await assemble(*std::move(gathered), progress);
  const auto split = split_point(progress);
  if (!split || parts_.env.now() >= deadline) co_return fail(std::move(gathered).error());
  co_return co_await perform_in_parts(progress, *split);
}

// Where to divide a read that met damage or bad sectors in several shards: between cells, as long
// as it has more than one, then between units of checksums. A unit is sound or damaged as a whole.
std::optional<uint64_t> BlockReader::split_point(const Progress& progress) const {
  const ec::ByteRange range = progress.range;
  if (progress.damaged.size() + progress.unreadable.size() < 2 || range.empty())
    return std::nullopt;
  const uint64_t cell_bytes = layout_.shape().cell_bytes;
  uint64_t shard_offset = range.offset;
  if (progress.shards.empty()) {
    const auto pieces = layout_.pieces(range);
    if (pieces.size() > 1) return pieces[pieces.size() / 2].block_offset;
    shard_offset = pieces.front().shard_offset;
  } else if (const auto between_cells = middle_boundary(range, cell_bytes)) {
    return between_cells;
  }
  const uint64_t in_cell = shard_offset % cell_bytes;
  const auto between_units = middle_boundary({in_cell, range.length}, kChecksumPieceBytes);
  if (!between_units) return std::nullopt;
  return range.offset + (*between_units - in_cell);
}

Task<Result<BlockBytes>> BlockReader::perform_in_parts(Progress& progress, uint64_t split) {
  const ec::ByteRange range = progress.range;
  CO_TRY(bytes, co_await perform({range.offset, split - range.offset}, progress.shards,
                                 progress.deadline));
  CO_TRY(rest, co_await perform({split, range.end() - split}, progress.shards, progress.deadline));
  bytes.rebuilt_bytes += rest.rebuilt_bytes;
  if (progress.shards.empty())
    bytes.pieces.insert(bytes.pieces.end(), rest.pieces.begin(), rest.pieces.end());
  for (size_t i = 0; i < progress.shards.size(); ++i)
    bytes.pieces[i] = Buffer::join(std::array{bytes.pieces[i], rest.pieces[i]});
  co_return bytes;
}

// Until there is enough of the shards, or none left to ask.
Task<> BlockReader::gather(Nursery& children, Progress& progress, Result<ec::ReadPlan>& gathered) {
  for (;;) {
    if (auto plan = complete(progress)) {
      gathered = *std::move(plan);
      co_return;
    }
    mark_late(progress);
    const auto asked = ask(children, progress);
    if (!asked) {
      gathered = fail(asked.error());
      co_return;
    }
    if (*asked || !progress.under_way.empty()) {
      co_await progress.changed.wait_until(std::min(next_late(progress), progress.deadline));
      if (parts_.env.now() < progress.deadline) continue;
    }
    if (is_hopeless(progress) || split_point(progress) ||
        parts_.env.now() + kRetryPause >= progress.deadline) {
      gathered = fail(too_few(progress));
      co_return;
    }
    // All that are left could not be read just now: ask them again.
    co_await parts_.env.sleep(kRetryPause);
    progress.failed.clear();
  }
}

// Too few shards are left that another try might read.
bool BlockReader::is_hopeless(const Progress& progress) const {
  const auto left = std::ranges::count_if(block_.shards, [&](const metadata::LocatedShard& shard) {
    const bool gone = shard.state == placement::NodeState::kGone;
    return !missing_.contains(shard.index) && !progress.damaged.contains(shard.index) &&
           !(gone && progress.failed.contains(shard.index));
  });
  return static_cast<uint32_t>(left) < layout_.shape().k;
}

// Asks for what the best plan wants and nobody was asked for. False: there is no plan. What is held
// or under way of a shard is asked for along with the rest: so each answer covers those before, and
// a plan never finds that the one before has cost it what it needs.
Result<bool> BlockReader::ask(Nursery& children, Progress& progress) {
  const auto plan = plan_for(progress, candidates(progress));
  if (!plan && plan.error().is(Code::kUnavailable)) return false;
  if (!plan) return fail(plan.error());
  for (const ec::ShardRead& read : plan->reads()) {
    ec::ByteRange range = read.range;
    bool known = false;
    const auto add = [&](ec::ByteRange other) {
      known = known || other.contains(read.range);
      range = ec::hull(range, other);
    };
    if (const auto found = progress.fetched.find(read.shard); found != progress.fetched.end())
      add(found->second.first);
    const auto [begin, end] = progress.under_way.equal_range(read.shard);
    for (auto each = begin; each != end; ++each) add(each->second.range);
    if (known) continue;
    children.spawn(
        fetch(progress, progress.under_way.insert({read.shard, {range, parts_.env.now()}})));
  }
  return true;
}

// Shards to plan with, the best first. Those at doubtful servers, those damaged elsewhere, and
// those whose answer is late, only when there are too few others.
std::vector<uint32_t> BlockReader::candidates(const Progress& progress) const {
  std::vector<uint32_t> sound;
  std::vector<uint32_t> doubtful;
  for (const auto& shard : block_.shards) {
    if (missing_.contains(shard.index) || progress.damaged.contains(shard.index) ||
        progress.failed.contains(shard.index))
      continue;
    const bool silent = shard.state == placement::NodeState::kSuspect ||
                        shard.state == placement::NodeState::kDead ||
                        shard.state == placement::NodeState::kGone;
    const auto [begin, end] = progress.under_way.equal_range(shard.index);
    const bool late = std::any_of(begin, end, [](const auto& each) { return each.second.late; });
    const bool known = begin != end || progress.fetched.contains(shard.index);
    const bool doubted = silent || damaged_.contains(shard.index) ||
                         parts_.health.doubtful_for_reads(shard.node, parts_.env.now());
    (late || (doubted && !known) ? doubtful : sound).push_back(shard.index);
  }
  while (sound.size() < layout_.shape().k && !doubtful.empty()) {
    sound.push_back(doubtful.front());
    doubtful.erase(doubtful.begin());
  }
  return sound;
}

// The plan for what has been fetched, if that is enough.
std::optional<ec::ReadPlan> BlockReader::complete(const Progress& progress) const {
  std::vector<uint32_t> usable;
  for (const auto& [shard, bytes] : progress.fetched) usable.push_back(shard);
  for (;;) {
    auto plan = plan_for(progress, usable);
    if (!plan) return std::nullopt;
    const auto short_of = [&](const ec::ShardRead& read) {
      return !progress.fetched.at(read.shard).first.contains(read.range);
    };
    const auto found = std::ranges::find_if(plan->reads(), short_of);
    if (found == plan->reads().end()) return *std::move(plan);
    std::erase(usable, found->shard);
  }
}

void BlockReader::mark_late(Progress& progress) {
  const Instant now = parts_.env.now();
  const Duration usual = parts_.health.hedge_after(parts_.hedge);
  for (auto& [index, asked] : progress.under_way) {
    if (asked.late || now - asked.begun < usual) continue;
    asked.late = true;
    parts_.health.was_slow(shard(index)->node, now);
    parts_.env.log().info("shard {} of block {} at {} is late", index, block_.block,
                          server_name(*shard(index)));
  }
}

// When the next of those under way will be late.
Instant BlockReader::next_late(const Progress& progress) const {
  const Duration usual = parts_.health.hedge_after(parts_.hedge);
  Instant next = kNever;
  for (const auto& [index, asked] : progress.under_way)
    if (!asked.late) next = std::min(next, asked.begun + usual);
  return next;
}

Task<> BlockReader::fetch(Progress& progress, Progress::Asked::iterator asked) {
  const uint32_t index = asked->first;
  const ec::ByteRange range = asked->second.range;
  const Instant begun = asked->second.begun;
  const metadata::LocatedShard& shard = *this->shard(index);
  Result<Buffer> bytes = Buffer();
  if (!range.empty())
    bytes = co_await call(index, range, std::max(progress.deadline - begun, Duration(0)));
  progress.under_way.erase(asked);
  if (bytes) {
    parts_.health.answered(shard.node);
    parts_.health.took(parts_.env.now() - begun);
    unreadable_.erase(index);
    progress.failed.erase(index);
    progress.unreadable.erase(index);
    auto& [known, held] = progress.fetched[index];
    if (held.empty() || range.contains(known)) {
      known = range;
      held = *std::move(bytes);
    }
  } else {
    failed(progress, shard, bytes.error());
  }
  progress.changed.notify();
}

Task<Result<Buffer>> BlockReader::call(uint32_t index, ec::ByteRange range, Duration limit) {
  const metadata::LocatedShard& shard = *this->shard(index);
  const auto address = Address::parse(shard.address);
  if (!address) co_return fail(Code::kUnavailable, "it has no address");
  proto::ShardReadRequest request;
  request.mutable_name()->set_block(block_.block.value);
  request.mutable_name()->set_shard(shard.index);
  request.mutable_name()->set_generation(block_.generation.value);
  request.set_offset(range.offset);
  request.set_length(range.length);
  request.set_trace(parts_.trace);
  if (!block_.log) request.set_checksum(shard.checksum);
  CO_TRY(reply, co_await parts_.rpc.call(*address, rpc::Method::kShardRead, rpc::serialize(request),
                                         limit));
  if (reply.bulk.size() != range.length)
    co_return fail(Code::kCorrupt, "it sent another number of bytes");
  co_return std::move(reply.bulk);
}

void BlockReader::failed(Progress& progress, const metadata::LocatedShard& shard,
                         const Error& error) {
  parts_.env.log().info("shard {} of block {} at {}: {}", shard.index, block_.block,
                        server_name(shard), error);
  if (error.is(Code::kNotFound)) {
    missing_.insert(shard.index);
  } else if (block_.log && error.is(Code::kInvalid)) {
    progress.failed.insert(shard.index);  // it has not got so much of an open block yet
  } else if (error.is(Code::kIo)) {
    // Its disk said no. It may read it yet, and until then nobody knows that the bytes are damaged.
    progress.failed.insert(shard.index);
    progress.unreadable.insert(shard.index);
    unreadable_.insert(shard.index);
  } else if (error.is(Code::kUnavailable) || error.is(Code::kUnknown)) {
    progress.failed.insert(shard.index);
    parts_.health.failed(shard.node, parts_.env.now());
  } else {
    damaged_.insert(shard.index);
    progress.damaged.insert(shard.index);
  }
}

Task<Result<BlockBytes>> BlockReader::assemble(ec::ReadPlan plan, Progress& progress) {
  if (plan.missing().empty()) co_return slices(plan.range(), progress);
  std::vector<Buffer> fetched;
  size_t bytes = 0;
  for (const auto& read : plan.reads()) {
    const auto& [range, buffer] = progress.fetched.at(read.shard);
    fetched.push_back(buffer.slice(read.range.offset - range.offset, read.range.length));
    bytes += read.range.length;
  }
  BlockBytes out;
  for (const auto& piece : layout_.pieces(plan.range()))
    if (std::ranges::count(plan.missing(), piece.shard) > 0) out.rebuilt_bytes += piece.length;
  CO_TRY(pieces,
         co_await offload(parts_.env, bytes, [plan, fetched = std::move(fetched), codec = codec_] {
           return plan.assemble(*codec, fetched);
         }));
  out.pieces = std::move(pieces);
  co_return out;
}

// Without a copy: the cells as they came.
BlockBytes BlockReader::slices(ec::ByteRange range, const Progress& progress) const {
  if (layout_.shape().k == 1) {
    for (const auto& [index, fetched] : progress.fetched)
      if (fetched.first.contains(range))
        return {{fetched.second.slice(range.offset - fetched.first.offset, range.length)}, 0};
  }
  BlockBytes out;
  for (const auto& piece : layout_.pieces(range)) {
    const auto& [fetched, buffer] = progress.fetched.at(piece.shard);
    out.pieces.push_back(buffer.slice(piece.shard_offset - fetched.offset, piece.length));
  }
  return out;
}

bool BlockReader::misplaced() const { return !unreadable_.empty() || !missing_.empty(); }

// What keeps a shard from being read; nothing: it can be, as far as is known.
BlockReader::Trouble BlockReader::trouble_of(const Progress& progress,
                                             const metadata::LocatedShard& shard) const {
  if (progress.damaged.contains(shard.index)) return {"is damaged at", true};
  if (shard.state == placement::NodeState::kGone) return {"went with", true};
  if (missing_.contains(shard.index)) return {"is gone from", true};
  if (unreadable_.contains(shard.index)) return {"is on a failed or missing disk of", false};
  const bool silent = shard.state == placement::NodeState::kDead ||
                      parts_.health.doubtful(shard.node, parts_.env.now());
  return {silent ? "waits for an answer of" : "", false};
}

// Lost for good, or only out of reach for now: and whose shards are missing in either case.
Error BlockReader::too_few(const Progress& progress) const {
  const uint32_t k = layout_.shape().k;
  size_t readable = 0;
  size_t lost = layout_.shape().shard_count() - block_.shards.size();
  std::string troubles = lost == 0 ? "" : fmt::format("; {} are on no server", lost);
  for (const auto& shard : block_.shards) {
    const Trouble trouble = trouble_of(progress, shard);
    if (trouble.text.empty()) ++readable;
    if (trouble.for_good) ++lost;
    if (!trouble.text.empty())
      troubles += fmt::format("; shard {} {} {} ({})", shard.index, trouble.text,
                              server_name(shard), shard.address);
  }
  const bool for_good = layout_.shape().shard_count() - lost < k;
  return {for_good ? Code::kCorrupt : Code::kUnavailable,
          fmt::format("block {} {}: {} of its {} shards can be, {} are needed{}", block_.block,
                      for_good ? "is lost and will never be read again" : "cannot be read now",
                      readable, layout_.shape().shard_count(), k, troubles)};
}

const metadata::LocatedShard* BlockReader::shard(uint32_t index) const {
  const auto found = std::ranges::find(block_.shards, index, &metadata::LocatedShard::index);
  return &*found;
}

}  // namespace dogfs::nodes
