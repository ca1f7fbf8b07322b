#include "nodes/transport/block_writer.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/env/compute.h"
#include "core/env/nursery.h"
#include "nodes/transport/links/link_rules.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/server_name.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kLargeCellBytes = 16 * limits::kKiB;
// A shard is late when it has taken three times as long as half of the shards, and this much more.
constexpr Duration kLateMargin = 100ms;
// While bytes still come, a server is late that has had no room and no progress for this long.
constexpr Duration kLateWithoutRoom = waits::kSpareServer;
// A shard is reported to its server if it took twice as long as half of the shards, and this much
// more.
constexpr Duration kReportedMargin = 20ms;
// The most that joins a server's queue at once. A replica gets all bytes of a wide stripe.
constexpr size_t kPushedBytesMax = 2 * limits::kMiB;

size_t half_of(size_t shards) { return std::max<size_t>(1, shards / 2); }

}  // namespace

// A large cell's own checksum goes along, so that its frame needs no second pass over it.
BlockWriter::Encoded::Cell BlockWriter::checked(const chunk::ShardIdentity& identity,
                                                uint64_t offset, Buffer cell) {
  if (cell.size() < kLargeCellBytes) {
    const uint32_t checksum = chunk::cell_checksum(identity, offset, cell.view());
    return {{std::move(cell)}, checksum};
  }
  const uint32_t crc = crc32c(cell.view());
  const uint32_t checksum = chunk::cell_checksum(identity, offset, crc, cell.size());
  return {{std::move(cell), crc}, checksum};
}

BlockWriter::BlockWriter(const ShardSender::Parts& parts, Duration lag, BlockFormat format,
                         metadata::PlacedBlock placed)
    : env_(parts.env),
      health_(parts.health),
      lag_(lag),
      format_(std::move(format)),
      placed_(std::move(placed)),
      changed_(env_),
      stopped_(env_) {
  const auto layout = ec::StripeLayout::create(format_.shape, placed_.length);
  for (const auto& shard : placed_.shards) {
    // A server whose address cannot be read cannot be reached either.
    ShardSender::Target target{
        .shard = {format_.cluster, {placed_.block, shard.index, placed_.generation}},
        .shape = format_.shape,
        .origin = {.placement = format_.placement,
                   .home = format_.file.home,
                   .file = format_.file.file,
                   .file_offset = placed_.file_offset,
                   .wrapped_key = {}},
        .expected_bytes = layout ? layout->shard_length() : 0,
        .server = shard.node,
        .address = Address::parse(shard.address).value_or(Address{}),
        .capability = shard.capability,
        .ticket = shard.ticket,
        .room_use = format_.room_use,
        .run_bytes = format_.queue_bytes / 2};
    senders_.push_back(std::make_unique<ShardSender>(parts, std::move(target), lag, changed_));
  }
}

BlockWriter::~BlockWriter() = default;

Task<> BlockWriter::run(std::shared_ptr<BlockWriter> self) {
  co_await nursery(self->env_, [&](Nursery& children) { return self->send_all(children); });
}

Task<> BlockWriter::send_all(Nursery& children) {
  for (const auto& sender : senders_) children.spawn(sender->run());
  while (format_.spares && !co_await stopped_.wait_for(lag_ / 4)) give_up_silent();
  co_await stopped_.wait();
  for (const auto& sender : senders_)
    sender->give_up({Code::kUnavailable, "the block was settled without it"});
  co_await children.join();
}

// A spare that the block can do without is left if it is slow while the link has room, or if it is
// `lag` behind the pace of the other servers. stand_in_due() judges the spares that it needs.
void BlockWriter::give_up_silent() {
  // The spare's own round trip may include the queue of a slow path.
  const Duration time = env_.now() - begun_ - lag_ - distance_allowance(format_.usual_round_trip);
  for (const auto& sender : senders_) {
    if (env_.now() - silent_since(*sender) >= lag_)
      sender->give_up_laggard({Code::kUnavailable, "it made no progress"});
    else if (format_.dispensable_below_rate != 0 && format_.stand_in_servers == 0 &&
             time > Duration() &&
             (is_slow(*sender) ||
              bytes_within(time, format_.dispensable_below_rate) > sender->carried_bytes()))
      sender->give_up_laggard({Code::kUnavailable, "it was too slow"});
  }
}

void BlockWriter::stop() { stopped_.set(); }

Task<BlockWriter::Encoded> BlockWriter::encode(Buffer stripes) {
  const auto work = [format = format_, block = placed_.block, generation = placed_.generation,
                     stripes, first = written_ / format_.shape.stripe_bytes()]() {
    Encoded encoded;
    const uint64_t stripe_bytes = format.shape.stripe_bytes();
    for (uint64_t at = 0; at < stripes.size(); at += stripe_bytes) {
      const uint64_t length = std::min<uint64_t>(stripe_bytes, stripes.size() - at);
      auto cells = format.codec->encode_stripe(stripes.slice(at, length));
      const uint64_t offset = (first + encoded.stripes.size()) * format.shape.cell_bytes;
      auto& row = encoded.stripes.emplace_back();
      for (uint32_t shard = 0; shard < cells.size(); ++shard) {
        const chunk::ShardIdentity identity{format.cluster, {block, shard, generation}};
        row.push_back(checked(identity, offset, std::move(cells[shard])));
      }
    }
    return encoded;
  };
  // Reads all bytes twice (code, checksum) and writes the parity.
  const size_t touched = stripes.size() * 2 * format_.policy.width() / format_.policy.data_shards();
  co_return co_await offload(env_, touched, work);
}

// A server that has waited for bytes was not slow meanwhile.
void BlockWriter::forget_idle_paces() {
  for (const auto& sender : senders_)
    if (sender->waits_for_cells()) paces_.erase(sender->index());
}

void BlockWriter::push(Encoded encoded) {
  forget_idle_paces();
  for (auto& stripe : encoded.stripes)
    for (const auto& sender : senders_) {
      auto& cell = stripe[sender->index()];
      sender->push(std::move(cell.bytes), cell.checksum);
    }
}

Task<Result<void>> BlockWriter::write(Buffer stripes) {
  if (!check_enough()) CO_TRY_VOID(co_await move_failed());
  const size_t step = std::max<size_t>(1, kPushedBytesMax / format_.shape.cell_bytes) *
                      format_.shape.stripe_bytes();
  for (size_t at = 0; at < stripes.size(); at += step) {
    const size_t bytes = std::min(step, stripes.size() - at);
    push(co_await encode(stripes.slice(at, bytes)));
    written_ += bytes;
    CO_TRY_VOID(co_await wait_for_room());
  }
  co_return Result<void>();
}

// The checksums are computed here: a repair's few cells are not worth another thread.
Task<Result<void>> BlockWriter::write_encoded(std::vector<Buffer> shards, uint64_t block_bytes) {
  CHECK(shards.size() == senders_.size());
  CO_TRY_VOID(check_enough());
  forget_idle_paces();
  const uint64_t cell_bytes = format_.shape.cell_bytes;
  const uint64_t offset = written_ / format_.shape.k;
  for (size_t i = 0; i < shards.size(); ++i) {
    const chunk::ShardIdentity identity{format_.cluster,
                                        {placed_.block, senders_[i]->index(), placed_.generation}};
    for (uint64_t at = 0; at < shards[i].size(); at += cell_bytes) {
      const uint64_t length = std::min<uint64_t>(cell_bytes, shards[i].size() - at);
      auto cell = checked(identity, offset + at, shards[i].slice(at, length));
      senders_[i]->push(std::move(cell.bytes), cell.checksum);
    }
  }
  written_ += block_bytes;
  co_return co_await wait_for_room();
}

Task<Result<void>> BlockWriter::wait_for_room() {
  const Instant since = env_.now();
  const auto full = [this](const auto& sender) {
    return sender->queued_bytes() >= format_.queue_bytes;
  };
  for (;;) {
    if (!check_enough()) CO_TRY_VOID(co_await move_failed());
    if (std::ranges::none_of(senders_, full)) co_return Result<void>();
    co_await changed_.wait_for(look_interval());
    measure_paces();
    renew_move();
    if (move_) co_await move_late(laggards(since, kLateWithoutRoom));
    if (env_.now() >= stand_in_due())
      for (const auto& sender : senders_) {
        if (loses_to_stand_ins(*sender))
          sender->give_up_laggard({Code::kUnavailable, "it was too slow"});
        else if (full(sender) && env_.now() >= since + lag_)
          sender->give_up_laggard({Code::kUnavailable, "it made no progress"});
      }
    give_up_laggards(since);
  }
}

// How often the servers that are waited for are judged.
Duration BlockWriter::look_interval() const {
  Duration shortest = std::min(lag_, kLateWithoutRoom);
  for (const auto& sender : senders_)
    if (sender->state() == ShardSender::State::kSending)
      shortest = std::min(shortest, sender->patience());
  return shortest / 4;
}

// The senders that are slow, or have had no room for `patience` or their own if that is shorter,
// while enough others have some; half of them are enough while their shards can move.
std::vector<ShardSender*> BlockWriter::laggards(Instant since, Duration patience) const {
  std::vector<ShardSender*> found;
  size_t others = 0;
  for (const auto& sender : senders_) {
    if (sender->state() == ShardSender::State::kGivenUp) continue;
    const Duration silence = env_.now() - std::max(since, sender->last_progress());
    const bool is_stuck = sender->queued_bytes() >= format_.queue_bytes &&
                          silence >= std::min(patience, sender->patience()) &&
                          env_.now() >= excused_until(*sender, std::max(patience, waits::kAnswer));
    if (is_stuck || (!sender->waits_for_cells() && is_slow(*sender)))
      found.push_back(sender.get());
    else
      ++others;
  }
  if (others < (move_ ? std::min(needed(), half_of(senders_.size())) : needed())) found.clear();
  return found;
}

void BlockWriter::give_up_laggards(Instant since) {
  if (move_) return;  // move_late() comes first
  for (ShardSender* sender : laggards(since, lag_))
    sender->give_up_laggard({Code::kUnavailable, "it held the others up"});
}

// If the block cannot do without the late shards, the failed shards move, too.
Task<> BlockWriter::move_late(std::vector<ShardSender*> late) {
  const size_t others = senders_.size() - count(ShardSender::State::kGivenUp) - late.size();
  const bool too_few = others < needed();
  for (const auto& sender : senders_)
    if (too_few && sender->state() == ShardSender::State::kGivenUp &&
        !sender->failure().is(Code::kNoSpace))
      late.push_back(sender.get());
  if (late.empty()) co_return;
  std::vector<uint32_t> indexes;
  indexes.reserve(late.size());
  for (ShardSender* sender : late) {
    indexes.push_back(sender->index());
    // Only the shard of a doubtful server may go to a spare that spreads the block less well.
    if (too_few && is_slow(*sender)) sender->doubt();
  }
  MoveShards move = std::exchange(move_, nullptr);
  const std::vector<uint32_t> moved = co_await move(std::move(indexes), too_few);
  if (moved.empty() && too_few && format_.stand_in_servers == 0) {
    refused_move_ = std::move(move);
    refused_at_ = env_.now();
  }
  for (ShardSender* sender : late) {
    if (std::ranges::count(moved, sender->index()) == 0) continue;
    sender->withdraw();
    ++moved_;
  }
}

// A block that needs a late server has no other way out, and a spare may have come back meanwhile.
void BlockWriter::renew_move() {
  if (refused_move_ && env_.now() >= refused_at_ + lag_ / 2)
    move_ = std::exchange(refused_move_, nullptr);
}

// Too few senders are left. If none is, the cause lies with this client, and spares do not help.
Task<Result<void>> BlockWriter::move_failed() {
  if (move_ && count(ShardSender::State::kGivenUp) < senders_.size()) co_await move_late({});
  co_return check_enough();
}

void BlockWriter::end() {
  ended_at_ = env_.now();
  ended_ = true;
  for (const auto& sender : senders_) sender->end(written_);
}

Task<Result<metadata::CommittedBlock>> BlockWriter::settle() {
  for (;;) {
    if (!check_enough()) CO_TRY_VOID(co_await move_failed());
    if (count(ShardSender::State::kSending) == 0) break;
    measure_paces();
    renew_move();
    Instant until = move_ ? late_at() : waited_for_until();
    if (env_.now() >= until) until = all_excused_until(move_ ? waits::kAnswer : lag_);
    if (env_.now() < until) {
      co_await changed_.wait_until(std::min(until, env_.now() + look_interval()));
      continue;
    }
    if (!move_) break;
    std::vector<ShardSender*> late;
    for (const auto& sender : senders_)
      if (sender->state() == ShardSender::State::kSending) late.push_back(sender.get());
    co_await move_late(std::move(late));
  }
  report_late_shards();
  note_hold_ups();
  for (const auto& sender : senders_)
    sender->give_up_laggard({Code::kUnavailable, "it was not durable when enough others were"});
  co_return committed();
}

void BlockWriter::report_late_shards() {
  const Instant half = durable_at(half_of(senders_.size() + 1));
  if (half == kNever) return;
  for (const auto& sender : senders_)
    if (sender->state() == ShardSender::State::kDurable &&
        sender->durable_at() > half + (half - ended_at_) + kReportedMargin &&
        !waited_for_link(*sender))
      sender->report_late();
}

// A slow disk may finish each block just within `lag`. Servers that share a full link end closer
// together than this.
void BlockWriter::note_hold_ups() {
  const Instant enough = durable_at(needed());
  if (enough == kNever) return;
  for (const auto& sender : senders_) {
    if (sender->state() != ShardSender::State::kDurable) continue;
    const Duration wait = sender->durable_at() - enough;
    if (wait > waits::kSpareServer + 2 * (enough - begun_))
      health_.held_up(sender->server(), wait, lag_, env_.now());
  }
}

std::vector<NodeId> BlockWriter::failed_servers() const {
  std::vector<NodeId> servers;
  for (size_t i = 0; i < senders_.size(); ++i)
    if (senders_[i]->state() == ShardSender::State::kGivenUp &&
        !senders_[i]->failure().is(Code::kNoSpace))
      servers.push_back(placed_.shards[i].node);
  return servers;
}

// When so many shards were durable; kNever before they are.
Instant BlockWriter::durable_at(size_t shards) const {
  std::vector<Instant> durable;
  for (const auto& sender : senders_)
    if (sender->state() == ShardSender::State::kDurable) durable.push_back(sender->durable_at());
  if (durable.size() < shards) return kNever;
  std::ranges::sort(durable);
  return durable[shards - 1];
}

// Until when the last of the shards that are not durable are waited for; kNever before enough are.
Instant BlockWriter::waited_for_until() const {
  const Instant enough = durable_at(needed());
  if (enough == kNever) return stand_in_due();
  Duration longest{};
  for (const auto& sender : senders_)
    if (sender->state() == ShardSender::State::kSending)
      longest = std::max(longest, sender->patience());
  return enough + longest;
}

// Servers that were late a moment ago get no margin. On a narrow link, silence tells sooner than
// the time that the others took.
Instant BlockWriter::late_at() const {
  const Instant half = durable_at(std::min(needed(), half_of(senders_.size())));
  if (half == kNever) return kNever;
  const bool trusted = std::ranges::any_of(senders_, [this](const auto& sender) {
    return sender->state() == ShardSender::State::kSending && sender->patience() >= lag_;
  });
  const Duration margin = trusted ? kLateMargin : Duration(0);
  Instant silent = half;
  for (const auto& sender : senders_)
    if (sender->state() == ShardSender::State::kSending)
      silent = std::max(silent, silent_since(*sender));
  return std::min({half + 2 * (half - ended_at_) + margin, silent + lag_, waited_for_until()});
}

size_t BlockWriter::count(ShardSender::State state) const {
  const auto is = [state](const auto& sender) { return sender->state() == state; };
  return static_cast<size_t>(std::ranges::count_if(senders_, is));
}

// Of the shards that are written here.
size_t BlockWriter::needed() const { return std::max(required(), moved_ + 1) - moved_; }

size_t BlockWriter::required() const {
  if (format_.needed != 0) return format_.needed;
  return format_.policy.min_shards();
}

bool BlockWriter::is_accepted() const {
  const auto accepted = [](const auto& sender) { return sender->is_accepted(); };
  return std::cmp_greater_equal(std::ranges::count_if(senders_, accepted), needed());
}

Result<void> BlockWriter::check_enough() const {
  const size_t left = senders_.size() - count(ShardSender::State::kGivenUp);
  if (left >= needed()) return {};
  Error why{Code::kUnavailable, "too few servers were live"};
  size_t full = 0;
  for (size_t i = 0; i < senders_.size(); ++i) {
    if (senders_[i]->state() != ShardSender::State::kGivenUp) continue;
    const Error& failure = senders_[i]->failure();
    if (failure.is(Code::kNoSpace)) ++full;
    if (!why.is(Code::kNoSpace)) why = failure.in(server_name(placed_.shards[i]));
  }
  const bool for_want_of_space = left + full >= needed();
  return fail(for_want_of_space ? Code::kNoSpace : Code::kUnavailable, why,
              "only {} of {} chunk servers could take the block, and {} are needed: {}", left,
              senders_.size(), required(), why.message);
}

metadata::CommittedBlock BlockWriter::committed() const {
  metadata::CommittedBlock block{.block = placed_.block,
                                 .generation = placed_.generation,
                                 .file_offset = placed_.file_offset,
                                 .length = written_,
                                 .shards = {}};
  block.unproven = !placed_.shards.empty() && !placed_.shards.front().ticket.empty();
  for (const auto& sender : senders_)
    if (sender->state() == ShardSender::State::kDurable)
      block.shards.push_back({.index = sender->index(), .checksum = sender->checksum()});
  return block;
}

}  // namespace dogfs::nodes
