#include "nodes/transport/block_reader.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "core/base/checksum_combine.h"
#include "core/base/limits.h"
#include "core/base/outcome.h"
#include "core/env/compute.h"
#include "core/env/env.h"
#include "core/rpc/client.h"
#include "core/rpc/overload.h"
#include "core/rpc/pending_call.h"
#include "core/rpc/waits.h"
#include "nodes/capability/capability.h"
#include "nodes/transport/remote_rebuild.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/server_name.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kRetryPause = 200ms;
constexpr Duration kAskIfMovedEvery = 250ms;
// A server that only waits for its disk still answers pings.
constexpr Duration kSilentAfter = waits::kPingEvery * 3 / 2;

// The boundary between units of this size that is nearest to the middle of a range which is not
// empty; nothing when the range lies in one unit.
std::optional<uint64_t> middle_boundary(ec::ByteRange range, uint64_t unit) {
  const uint64_t first = range.offset / unit;
  const uint64_t last = (range.end() - 1) / unit;
  if (first == last) return std::nullopt;
  return (first + last + 1) / 2 * unit;
}

bool is_silent(const metadata::LocatedShard& shard) {
  using enum placement::NodeState;
  return shard.state == kSuspect || shard.state == kDead || shard.state == kGone;
}

bool gives_no_parity(const metadata::LocatedBlock& block) {
  const auto is_part = [](const metadata::LocatedShard& shard) {
    if (shard.capability.empty()) return false;
    const auto claims = capability::decode_unverified(shard.capability);
    return claims && claims->kind == capability::Kind::kPart;
  };
  return block.policy.data_shards() > 1 && std::ranges::any_of(block.shards, is_part);
}

}  // namespace

Result<std::shared_ptr<BlockReader>> BlockReader::create(const Parts& parts,
                                                         metadata::LocatedBlock block,
                                                         uint32_t cell_bytes) {
  const uint32_t k = block.policy.data_shards();
  const uint32_t m = block.policy.parity_shards();
  TRY(layout, ec::StripeLayout::create({k, m, cell_bytes}, block.block_length));
  for (const auto& shard : block.shards)
    if (shard.index >= k + m)
      return fail(Code::kCorrupt, "block {} has a shard {} of {}", block.block, shard.index, k + m);
  return std::shared_ptr<BlockReader>(new BlockReader(parts, std::move(block), layout));
}

BlockReader::BlockReader(const Parts& parts, metadata::LocatedBlock block, ec::StripeLayout layout)
    : parts_(parts),
      block_(std::move(block)),
      layout_(layout),
      data_only_(gives_no_parity(block_)),
      renewable_(std::ranges::any_of(
          block_.shards, [](const auto& shard) { return !shard.capability.empty(); })) {}

Task<Result<BlockBytes>> BlockReader::read(ec::ByteRange range, uint64_t trace,
                                           HasMoved has_moved) {
  const Instant deadline = parts_.env.now() + parts_.limit;
  return data_only_ ? read_part(range, deadline, trace)
                    : perform(range, {}, deadline, trace, std::move(has_moved));
}

Task<Result<BlockBytes>> BlockReader::read_part(ec::ByteRange range, Instant deadline,
                                                uint64_t trace) {
  auto plain = co_await perform(range, {}, deadline, trace);
  if (plain || plain.error().is(Code::kInvalid)) co_return plain;
  deadline = std::max(deadline, parts_.env.now() + parts_.limit / 2);
  auto rebuilt = co_await rebuild_remotely(parts_, block_, {range, deadline, trace, renewable_});
  if (!rebuilt) outdated_ = true;
  co_return rebuilt;
}

Task<Result<std::vector<Buffer>>> BlockReader::decode_shards(std::vector<uint32_t> shards,
                                                             ec::ByteRange range) {
  CHECK(!shards.empty());
  CO_TRY(decoded, co_await perform(range, std::move(shards), parts_.env.now() + parts_.limit, 0));
  co_return std::move(decoded.pieces);
}

Result<ec::ReadPlan> BlockReader::plan_for(const Progress& progress,
                                           std::span<const uint32_t> usable) const {
  if (progress.shards.empty()) return ec::ReadPlan::create(layout_, progress.range, usable);
  return ec::ReadPlan::for_shards(layout_, progress.range, progress.shards, usable);
}

Task<Result<BlockBytes>> BlockReader::perform(ec::ByteRange range, std::vector<uint32_t> shards,
                                              Instant deadline, uint64_t trace,
                                              HasMoved has_moved) {
  if (layout_.shape().k == 1 && block_.shards.size() > 1 && detours_.empty())
    co_await order_by_distance();
  ReadWindow::Slot slot(parts_.reads.window(),
                        range.length * (shards.empty() ? 1 : layout_.shape().k));
  if (slot.waits()) {
    co_await slot.wait();
    deadline = parts_.env.now() + parts_.limit;
  }
  Progress progress(parts_.env, range, deadline, trace);
  progress.slot = &slot;
  progress.shards = std::move(shards);
  progress.has_moved = std::move(has_moved);
  if (progress.has_moved) progress.next_ask_if_moved = progress.begun + waits::kAnswer;
  auto gathered = co_await gather(progress);
  for (const auto& [index, asked] : progress.under_way)
    if (asked.budgeted) parts_.health.hedges().refund(asked.range.length);
  progress.under_way.clear();  // cancels what is still asked for
  progress.probes.clear();
  slot.release();
  if (gathered) co_return co_await assemble(*std::move(gathered), progress);
  const auto split = split_point(progress);
  if (!split || data_only_ || progress.denial || parts_.env.now() >= progress.deadline)
    co_return fail(std::move(gathered).error());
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
                                 progress.deadline, progress.trace));
  CO_TRY(rest, co_await perform({split, range.end() - split}, progress.shards,
                                parts_.env.now() + parts_.limit, progress.trace));
  bytes.rebuilt_bytes += rest.rebuilt_bytes;
  if (progress.shards.empty())
    bytes.pieces.insert(bytes.pieces.end(), rest.pieces.begin(), rest.pieces.end());
  for (size_t i = 0; i < progress.shards.size(); ++i)
    bytes.pieces[i] = Buffer::join(std::array{bytes.pieces[i], rest.pieces[i]});
  co_return bytes;
}

// Until there is enough of the shards, or none left to ask.
Task<Result<ec::ReadPlan>> BlockReader::gather(Progress& progress) {
  for (;;) {
    note_progress(progress);
    collect(progress);
    if (auto plan = complete(progress)) co_return *std::move(plan);
    const bool in_time = parts_.env.now() < progress.deadline;
    const size_t probes = progress.probes.size();
    if (in_time) mark_late(progress);
    if (progress.probes.size() > probes) co_await parts_.reads.send();
    if (data_only_ && progress.troubled) co_return fail(too_few(progress));
    if (is_at_old_addresses(progress)) co_return fail(too_few(progress));
    if (needs_other_proof(progress)) co_return fail(*progress.denial);
    if (in_time && (!progress.plan || progress.troubled)) {
      CO_TRY_VOID(ask(progress));
      co_await parts_.reads.send();
      if (progress.under_way.empty() && progress.plan) {  // nothing had to be sent, or could be
        if (first_short(*progress.plan, progress) == nullptr) co_return *std::move(progress.plan);
        continue;
      }
    }
    if (!progress.under_way.empty()) {
      co_await progress.changed.wait_until(
          std::min(next_late(progress), progress.next_ask_if_moved));
      continue;
    }
    if (progress.denial) co_return fail(*progress.denial);
    if (data_only_ || is_hopeless(progress) || split_point(progress) ||
        (parts_.env.now() + kRetryPause >= progress.deadline && !begin_second_try(progress)))
      co_return fail(too_few(progress));
    progress.slot->release();
    // All that are left could not be read just now: ask them again.
    const Duration backoff = std::exchange(progress.overloaded, false)
                                 ? rpc::overload_backoff(parts_.env.random(), ++progress.backoffs)
                                 : Duration();
    co_await parts_.env.sleep(kRetryPause +
                              std::min(backoff, (progress.deadline - parts_.env.now()) / 4));
    progress.failed.clear();
  }
}

// A silent connection may be dead while its server is not, as when this client has a new address.
// So the read gets more time once, in which a new connection takes the place of that connection.
bool BlockReader::begin_second_try(Progress& progress) const {
  if (!progress.met_silence || std::exchange(progress.is_second_try, true)) return false;
  progress.deadline = parts_.env.now() + kRetryPause + parts_.limit / 2;
  return true;
}

// Servers that have moved leave silence at their old addresses, and only the leader knows the new.
bool BlockReader::is_at_old_addresses(Progress& progress) const {
  const Instant now = parts_.env.now();
  if (now < progress.next_ask_if_moved) return false;
  progress.next_ask_if_moved = now + kAskIfMovedEvery;
  const auto gets_bytes = [now](const auto& each) {
    const rpc::PendingCall* const call = each.second.read->call();
    return call != nullptr && call->progressed() > now - waits::kAnswer;
  };
  return progress.troubled && std::ranges::none_of(progress.under_way, gets_bytes) &&
         !is_congested() && progress.has_moved();
}

// A refused capability is worked around like a failed shard, unless that means to wait: the leader
// gives new capabilities sooner.
bool BlockReader::needs_other_proof(const Progress& progress) const {
  const auto is_late = [](const auto& each) { return each.second.late; };
  return progress.denial && std::ranges::any_of(progress.under_way, is_late);
}

// Too few shards are left that another try might read.
bool BlockReader::is_hopeless(const Progress& progress) const {
  const auto left = std::ranges::count_if(block_.shards, [&](const metadata::LocatedShard& shard) {
    const bool gone = shard.state == placement::NodeState::kGone;
    return !progress.missing.contains(shard.index) && !progress.damaged.contains(shard.index) &&
           !(gone && progress.failed.contains(shard.index));
  });
  return static_cast<uint32_t>(left) < layout_.shape().k;
}

// Asks for what the best plan wants and nobody was asked for, if there is a plan. What is held
// or under way of a shard is asked for along with the rest: so each answer covers those before, and
// a plan never finds that the one before has cost it what it needs.
Result<void> BlockReader::ask(Progress& progress) {
  progress.plan.reset();
  auto plan = plan_for(progress, candidates(progress));
  if (!plan && plan.error().is(Code::kUnavailable)) return {};
  if (!plan) return fail(plan.error());
  if (data_only_ && !plan->missing().empty()) return {};
  progress.plan = *std::move(plan);
  for (const ec::ShardRead& read : progress.plan->reads()) {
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
    if (!known) begin_read(progress, read.shard, range);
  }
  return {};
}

void BlockReader::begin_read(Progress& progress, uint32_t index, ec::ByteRange range) {
  if (range.empty()) return fetched(progress, index, range, Buffer());
  const metadata::LocatedShard& place = *shard(index);
  auto address = Address::parse(place.address);
  if (!address) return failed(progress, place, {Code::kUnavailable, "it has no address"});
  progress.under_way.emplace(index, send_read(progress, place, *std::move(address), range));
}

BlockReader::Progress::UnderWay BlockReader::send_read(Progress& progress,
                                                       const metadata::LocatedShard& place,
                                                       Address server, ec::ByteRange range) {
  const Pace::Bytes received = received_from(server);
  ShardReads::Request request{.server = std::move(server),
                              .name = {block_.block, place.index, block_.generation},
                              .range = range,
                              .checksum = block_.log ? std::nullopt : std::optional(place.checksum),
                              .trace = progress.trace,
                              .limit = parts_.limit,
                              .capability = place.capability,
                              .checksum_hidden = place.checksum_hidden};
  const Instant now = parts_.env.now();
  // A slow server's own answers raise the usual time, so the pace is judged earlier.
  const Duration usual = parts_.health.hedge_after(parts_.hedge);
  return {.range = range,
          .begun = now,
          .read = std::make_unique<ShardReads::Read>(parts_.reads, std::move(request),
                                                     progress.changed),
          .received = received,
          .next_look = now + std::min(usual, waits::kQuickHedge)};
}

// Takes the outcomes that have come.
void BlockReader::collect(Progress& progress) {
  progress.changed.reset();
  collect_probes(progress);
  for (auto each = progress.under_way.begin(); each != progress.under_way.end();) {
    auto& [index, asked] = *each;
    auto bytes = asked.read->outcome(progress.deadline);
    if (bytes && *bytes) {
      parts_.health.answered(shard(index)->node);
      parts_.health.took(parts_.env.now() - asked.begun);
      parts_.health.hedges().earn(asked.range.length);
      if (asked.range.length > limits::kSharedReadBytesMax) {
        const rpc::LinkEstimate link = parts_.reads.rpc().estimate(asked.read->server());
        parts_.reads.window().delivered(asked.range.length,
                                        link.local ? Duration() : link.round_trip_min);
      }
      // Short reads measure the link, too, if several of them have shared it.
      if (received_from(asked.read->server()).link - asked.received.link >
          limits::kSharedReadBytesMax)
        note_rate(index, asked);
      fetched(progress, index, asked.range, std::move(**bytes));
    } else if (bytes) {
      failed(progress, *shard(index), bytes->error());
    }
    each = bytes ? progress.under_way.erase(each) : std::next(each);
  }
}

// Shards to plan with, the best first. Those at doubtful servers, those that earlier reads found
// missing or damaged, and those whose answer is late, only when there are too few others. Those at
// slow servers come between, unless the reader gets no parity to do without them.
std::vector<uint32_t> BlockReader::candidates(const Progress& progress) const {
  std::vector<uint32_t> sound;
  std::vector<uint32_t> slow;
  std::vector<uint32_t> doubtful;
  for (const auto& shard : block_.shards) {
    if (progress.missing.contains(shard.index) || progress.damaged.contains(shard.index) ||
        progress.failed.contains(shard.index))
      continue;
    const auto [begin, end] = progress.under_way.equal_range(shard.index);
    const bool late = std::any_of(begin, end, [](const auto& each) { return each.second.late; });
    const bool known = begin != end || progress.fetched.contains(shard.index);
    const bool doubted = is_silent(shard) || damaged_.contains(shard.index) ||
                         missing_.contains(shard.index) ||
                         parts_.health.doubtful_for_reads(shard.node, parts_.env.now());
    if (late || (doubted && !known))
      doubtful.push_back(shard.index);
    else
      (shard.slow && !known && !data_only_ ? slow : sound).push_back(shard.index);
  }
  if (!detours_.empty())
    std::ranges::sort(sound, {}, [&](uint32_t index) {
      return std::tuple(!progress.under_way.contains(index), detours_.at(index), shard(index));
    });
  doubtful.insert(doubtful.begin(), slow.begin(), slow.end());
  while (sound.size() < layout_.shape().k && !doubtful.empty()) {
    sound.push_back(doubtful.front());
    doubtful.erase(doubtful.begin());
  }
  return sound;
}

// The plan for what has been fetched, if that is enough.
std::optional<ec::ReadPlan> BlockReader::complete(Progress& progress) const {
  if (!progress.troubled)
    return progress.under_way.empty() ? std::move(progress.plan) : std::nullopt;
  std::vector<uint32_t> usable;
  for (const auto& [shard, bytes] : progress.fetched) usable.push_back(shard);
  for (;;) {
    auto plan = plan_for(progress, usable);
    if (!plan) return std::nullopt;
    const ec::ShardRead* lacking = first_short(*plan, progress);
    if (lacking == nullptr) return *std::move(plan);
    std::erase(usable, lacking->shard);
  }
}

// A read of the plan whose bytes have not all been fetched; null: there is none.
const ec::ShardRead* BlockReader::first_short(const ec::ReadPlan& plan, const Progress& progress) {
  for (const ec::ShardRead& read : plan.reads()) {
    const auto found = progress.fetched.find(read.shard);
    if (found == progress.fetched.end() || !found->second.first.contains(read.range)) return &read;
  }
  return nullptr;
}

void BlockReader::fetched(Progress& progress, uint32_t index, ec::ByteRange range, Buffer bytes) {
  missing_.erase(index);
  unreadable_.erase(index);
  progress.failed.erase(index);
  progress.unreadable.erase(index);
  progress.denied.erase(index);
  auto& [known, held] = progress.fetched[index];
  if (!held.empty() && !range.contains(known)) return;
  known = range;
  held = std::move(bytes);
}

void BlockReader::failed(Progress& progress, const metadata::LocatedShard& shard,
                         const Error& error) {
  parts_.env.log().info("shard {} of block {} at {}: {}", shard.index, block_.block,
                        server_name(shard), error);
  ++progress.failures;
  progress.troubled = true;
  const auto address = Address::parse(shard.address);
  if (address && !is_silent(shard) && !parts_.reads.rpc().expect(*address, shard.node)) {
    progress.failed.insert(shard.index);
    progress.unreachable = fmt::format("another server answers at {}", shard.address);
    parts_.health.failed(shard.node, parts_.env.now());
    outdated_ = true;
  } else if (error.is(Code::kNotFound)) {
    progress.missing.insert(shard.index);
    missing_.insert(shard.index);
  } else if (error.is(Code::kDenied)) {
    progress.failed.insert(shard.index);
    progress.denied.insert(shard.index);
    if (renewable_) progress.denial = error.in(server_name(shard));
    outdated_ = true;
  } else if (block_.log && error.is(Code::kInvalid)) {
    progress.failed.insert(shard.index);  // it has not got so much of an open block yet
  } else if (error.is(Code::kIo)) {
    // Its disk said no. It may read it yet, and until then nobody knows that the bytes are damaged.
    progress.failed.insert(shard.index);
    progress.unreadable.insert(shard.index);
    unreadable_.insert(shard.index);
  } else if (rpc::is_overload(error)) {
    progress.failed.insert(shard.index);
    progress.overloaded = true;
  } else if (is_transient(error)) {
    progress.failed.insert(shard.index);
    progress.unreachable = error.message;
    // Another read may already have replaced the silent connection.
    const rpc::LinkEstimate link = link_to(shard);
    const Instant now = parts_.env.now();
    if (error.is(Code::kUnknown) &&
        (link.heard < now - kSilentAfter || link.connected > now - parts_.limit))
      progress.met_silence = true;
    parts_.health.failed(shard.node, parts_.env.now());
  } else {
    damaged_.insert(shard.index);
    progress.damaged.insert(shard.index);
  }
}

Task<Result<BlockBytes>> BlockReader::assemble(ec::ReadPlan plan, Progress& progress) {
  if (plan.missing().empty()) co_return slices(plan.range(), progress);
  if (!codec_) {
    CO_TRY(codec, ec::Codec::create(layout_.shape().k, layout_.shape().m));
    codec_ = std::make_shared<const ec::Codec>(std::move(codec));
  }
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

bool BlockReader::misplaced() const {
  return outdated_ || !unreadable_.empty() || !missing_.empty();
}

bool BlockReader::troubled() const {
  const auto avoided = [&](const metadata::LocatedShard& shard) {
    return is_silent(shard) || parts_.health.doubtful(shard.node, parts_.env.now());
  };
  return misplaced() || !damaged_.empty() || block_.shards.size() < block_.policy.width() ||
         std::ranges::any_of(block_.shards, avoided);
}

// What keeps a shard from being read; nothing: it can be, as far as is known.
BlockReader::Trouble BlockReader::trouble_of(const Progress& progress,
                                             const metadata::LocatedShard& shard) const {
  if (progress.damaged.contains(shard.index)) return {"is damaged at", true};
  if (shard.state == placement::NodeState::kGone) return {"went with", true};
  if (progress.missing.contains(shard.index)) return {"is gone from", true};
  if (progress.denied.contains(shard.index)) return {"is refused by", false};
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
  if (!for_good && !progress.unreachable.empty()) {
    troubles += "; the last error: " + progress.unreachable;
    if (readable == 0 && lost == 0 && std::ranges::none_of(block_.shards, is_silent))
      troubles +=
          "; the cluster counted these servers as live, so check this machine's link and firewall, "
          "too";
  }
  if (progress.overloaded) troubles += "; " + rpc::overload_refusal().message;
  return {for_good ? Code::kCorrupt : Code::kUnavailable,
          fmt::format("block {} {}: {} of its {} shards can be, {} are needed{}", block_.block,
                      for_good ? "is lost and will never be read again" : "cannot be read now",
                      readable, layout_.shape().shard_count(), k, troubles),
          progress.overloaded ? ErrorReason::kOverloaded : ErrorReason::kNone};
}

const metadata::LocatedShard* BlockReader::shard(uint32_t index) const {
  const auto found = std::ranges::find(block_.shards, index, &metadata::LocatedShard::index);
  return &*found;
}

}  // namespace dogfs::nodes
