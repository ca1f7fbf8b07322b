#include "nodes/transport/appender.h"

#include <algorithm>

#include "core/base/backoff.h"
#include "core/base/limits.h"
#include "core/base/outcome.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/placement/space_verdict.h"
#include "core/proto/append.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/transport/append_replica.h"
#include "nodes/transport/links/slow_pack.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/server_name.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kRecordLimit = waits::kCommit;
constexpr Duration kPrimaryPatience =
    waits::kOpinion;  // then a primary that does not answer is in doubt
constexpr Duration kAppendRetryPause = 50ms;
constexpr Duration kOpenPause = 20ms;  // doubled each time, as the next one is
constexpr Duration kBlockPause = 50ms;
constexpr Duration kAppendPauseMax = 2s;
constexpr Duration kStaysFullFor = 5s;
constexpr int kDenialsMax = 2;
constexpr Duration kHeldUp = 2s;  // by a block that is then closed, or by its sealing
constexpr Duration kSuspectFor = 120s;
constexpr size_t kPaceRecordBytesMax = 64 * limits::kKiB;  // larger records are not timed
constexpr Duration kPaceWindow = 2s;
constexpr int kPaceRecordsMin = 3;  // in a window
constexpr int kPaceSlowFactor = 4;
constexpr Duration kPaceSlowMargin = 25ms;
constexpr int kPaceSlowWindows = 2;
constexpr Duration kStayMin = 10s;  // doubled each time: a busy cluster is slow everywhere
constexpr Duration kStayMax = 600s;

bool is_final(const Error& error) { return !is_transient(error) && !error.is(Code::kPrecondition); }

// Whether a disk of the server may have so much free. What the metadata log knows of that is up to
// an eighth old.
placement::SpaceVerdict judge_server(const placement::Node& node, uint64_t bytes) {
  return placement::judge_space({node.capacity_bytes, node.free_bytes(), node.disks},
                                (bytes + bytes / 7) * std::max(1u, node.disks),
                                placement::SpaceUse::kNewData);
}

Error no_space(uint64_t primary_bytes, size_t others) {
  const auto more = others == 0 ? ""
                                : fmt::format(", and {} MiB on {} more",
                                              limits::kBlockBytesMin / limits::kMiB, others);
  return {Code::kNoSpace,
          fmt::format("no space to append: that takes {} MiB free on a disk of one chunk server{}; "
                      "remove files, or add disks or chunk servers",
                      primary_bytes / limits::kMiB, more)};
}

// When one of these servers last reported that bytes keep arriving.
Instant last_delivery(const rpc::Client& rpc, const std::vector<metadata::PlacedShard>& replicas) {
  Instant last = Instant::min();
  for (const metadata::PlacedShard& replica : replicas)
    if (const auto address = Address::parse(replica.address))
      last = std::max(last, rpc.estimate(*address).delivered);
  return last;
}

Error slow_pack() { return {Code::kDeadline, "the servers of its pack are slower than an upload"}; }

template <typename T>
Task<> keep_pack_answer(Task<Result<T>> call, Result<T>& answer, Event& ended) {
  answer = co_await std::move(call);
  ended.set();
}

Task<> end_when_slow(Task<> slowness, Event& ended) {
  co_await std::move(slowness);
  ended.set();
}

Task<> await_pack_answer(Event& ended) { co_await ended.wait(); }

Task<> await_pack_deadline(Env& env, Instant deadline) {
  co_await env.sleep(std::max(deadline - env.now(), Duration()));
}

// The call's answer, or kDeadline if `slowness` returns first.
template <typename T>
Task<Result<T>> unless_slow(Env& env, Task<Result<T>> call, Task<> slowness) {
  Result<T> answer = fail(slow_pack());
  Event ended(env);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(keep_pack_answer(std::move(call), answer, ended));
    children.spawn(end_when_slow(std::move(slowness), ended));
    return await_pack_answer(ended);
  });
  co_return answer;
}

}  // namespace

// One record on its way.
struct Appender::Attempt {
  const Buffer record;
  uint64_t request;
  Instant deadline;          // does not count the time in which the record crosses a congested link
  uint64_t first_tried = 0;  // ordinal of a block
  bool doubtful = false;     // some attempt may have stored it
  Error trouble{Code::kUnavailable, "the chunk server was busy"};  // that the last try had
  std::optional<Result<Appended>> done;
  BlockId block{};  // that the last try went to
  Instant since{};  // the first try there

  // Whatever refuses the last attempt says nothing of those before.
  void fail_with(Error error) {
    if (doubtful) {
      const bool overtaken =
          error.is(Code::kNotFound) ||
          outcome_of(Code::kUnavailable, error.reason).remedy == Remedy::kBeginAnew;
      error = next_step(std::move(error), RequestKind::kAppliedOnce, Applied::kMaybe).report;
      if (overtaken) error.reason = ErrorReason::kChangedMeanwhile;
      error = error.in(
          "the record may be stored; look at the end of the file before you append it again");
    }
    done = fail(std::move(error));
  }
  bool is_late(Instant now) {
    if (now < deadline) return false;
    fail_with(trouble.in("the time limit has passed").as(Code::kUnavailable));
    return true;
  }
};

Appender::Appender(const Parts& parts, std::string path, AppendOptions options)
    : parts_(parts),
      path_(std::move(path)),
      options_(std::move(options)),
      sealer_({parts.env, parts.rpc, parts.calls}),
      watch_(parts.env, parts.rpc, parts.health),
      writer_(parts.env.random().next()),
      changed_(parts.env) {}

Task<Result<void>> Appender::open() {
  CO_TRY_VOID(co_await place(parts_.env.now() + options_.limit.value_or(parts_.open_limit)));
  co_return Result<void>();
}

// --- Where to append ---

// All who wait for a place wait for the same.
Task<Result<Appender::Place>> Appender::place(Instant deadline) {
  struct Leave {
    Appender& appender;
    ~Leave() {
      appender.looking_ = appender.awaits_space_ = false;
      appender.changed_.notify();
    }
  };
  const auto has_moved = [this](const metadata::PlacedShard& replica) {
    return parts_.calls.chunk_servers().of(replica.node, replica.address, placed_at_) !=
           replica.address;
  };
  if (place_ && std::ranges::any_of(place_->block.shards, has_moved)) place_.reset();
  while (looking_) {
    const Duration waited = space_waits_;
    const bool changed = co_await changed_.wait_until(deadline);
    while (awaits_space_) co_await changed_.wait();
    deadline += space_waits_ - waited;
    if (!changed && space_waits_ == waited)
      co_return fail(Code::kUnavailable, "the time limit has passed: {}", place_trouble_);
  }
  if (!place_) {
    looking_ = true;
    const Leave leave{*this};
    place_trouble_ = "no block could be opened";
    CO_TRY_VOID(co_await find_place(deadline));
  }
  co_return place_;
}

Task<Result<void>> Appender::find_place(Instant deadline) {
  CO_TRY_VOID(co_await seal_closed(deadline));
  const Duration waited = space_waits_;
  CO_TRY_VOID(co_await check_room(deadline));
  deadline += space_waits_ - waited;
  CO_TRY_VOID(co_await pause_before_block(deadline));
  for (Backoff backoff(kOpenPause, kAppendPauseMax);;) {
    const Duration pause = backoff.next();
    CO_TRY_VOID(co_await seal_closed(deadline));
    auto opened = co_await open_block();
    if (opened) {
      file_ = opened->file;
      place_ = std::make_shared<const metadata::AppendOpened>(std::move(*opened));
      placed_at_ = parts_.env.now();
      first_failure_.reset();
      pace_.records = pace_.slow_windows = 0;
      co_return Result<void>();
    }
    if (!is_transient_refusal(opened.error()) || parts_.env.now() + pause >= deadline)
      co_return fail(std::move(opened).error());
    place_trouble_ = opened.error().message;
    CO_TRY_VOID(co_await find_sealing());
    if (!closed_) co_await parts_.env.sleep(pause);
  }
}

Task<Result<void>> Appender::seal_closed(Instant deadline) {
  if (!closed_) co_return Result<void>();
  const Instant began = parts_.env.now();
  auto sealing = sealer_.close(*closed_, deadline - began);
  // A seal may outlast its limit. A small file is uploaded then, and the leader has the seal ended.
  if (options_.anew)
    sealing =
        unless_slow(parts_.env, std::move(sealing), await_pack_deadline(parts_.env, deadline));
  CO_TRY_VOID(co_await std::move(sealing));
  if (closed_ && parts_.env.now() - began >= kHeldUp) suspect(closed_->replicas);
  closed_.reset();
  co_return Result<void>();
}

// After a second block that took nothing: whether there is room for any, and which servers have
// none. Looked at once for each, so that a later record tries again. What packs do not take is
// stored otherwise, so for them the first one is enough.
Task<Result<void>> Appender::check_room(Instant deadline) {
  const bool in_doubt = closed_in_vain_ >= (options_.anew ? 1 : 2);
  if (!in_doubt || !wanted_) co_return Result<void>();
  const RoomWanted wanted = *std::exchange(wanted_, std::nullopt);
  const auto map = co_await parts_.session.query_for<placement::MapChanges>(metadata::MapQuery{});
  if (!map) co_return Result<void>();  // it says nothing of room
  full_.clear();
  using enum placement::SpaceVerdict;
  size_t live = 0;
  size_t unknown = 0;
  size_t primaries = 0;
  size_t replicas = 0;
  for (const placement::Node& node : map->value.nodes) {
    if (!node.is_chunk_server_of(wanted.device_class) || node.state != placement::NodeState::kLive)
      continue;
    const auto as_replica = judge_server(node, limits::kBlockBytesMin);
    ++(as_replica == kUnknown ? unknown : live);
    if (as_replica == kFits) ++replicas;
    if (judge_server(node, wanted.primary_bytes) == kFits)
      ++primaries;
    else if (full_.size() + 1 < limits::kShardsMax)
      full_.push_back(node.id);
  }
  // A server that is down is not full. A file's next block may have fewer replicas than its last,
  // and the leader says whether enough servers are live. A pack's block needs all of them.
  const size_t needed = options_.anew ? wanted.replicas : std::min<size_t>(wanted.replicas, live);
  if (needed == 0 || (primaries > 0 && replicas >= needed)) co_return Result<void>();
  // Servers of unknown space may take the block. A small file does not wait: it is uploaded.
  if (unknown > 0 && replicas + unknown >= std::min<size_t>(wanted.replicas, live + unknown)) {
    if (!options_.anew) co_return Result<void>();
    co_return fail(Code::kUnavailable,
                   "the pack needs a chunk server that has not told its free space; try again");
  }
  WantedSpace lacking{limits::kBlockBytesMin, static_cast<uint32_t>(needed)};
  if (primaries == 0) lacking = {wanted.primary_bytes, 1};
  lacking.bytes += lacking.bytes / 7;  // as in judge_server()
  lacking.device_class = wanted.device_class;
  if (options_.limit) lacking.until = deadline;
  if (!options_.anew && co_await await_space(lacking)) co_return Result<void>();
  co_return fail(no_space(wanted.primary_bytes, needed - 1));
}

Task<bool> Appender::await_space(WantedSpace wanted) {
  const Instant began = parts_.env.now();
  if (began < full_until_) co_return false;
  awaits_space_ = wanted.until == kNever;
  const SpaceWaitEnd end = co_await wait_for_space(parts_.calls, wanted);
  if (std::exchange(awaits_space_, false)) space_waits_ += parts_.env.now() - began;
  changed_.notify();
  if (end == SpaceWaitEnd::kStaysFull) full_until_ = parts_.env.now() + kStaysFullFor;
  if (end != SpaceWaitEnd::kCameBack) co_return false;
  closed_in_vain_ = 0;
  full_.clear();
  co_return true;
}

// Each block costs log entries, also one that takes nothing.
Task<Result<void>> Appender::pause_before_block(Instant deadline) {
  if (closed_in_vain_ < 2) co_return Result<void>();
  const Duration pause = Backoff(kBlockPause, kAppendPauseMax).after(closed_in_vain_ - 2);
  if (parts_.env.now() + pause >= deadline)
    co_return fail(Code::kUnavailable,
                   "{} new blocks in a row were closed before they took a record; the logs of the "
                   "chunk servers say why",
                   closed_in_vain_);
  co_await parts_.env.sleep(pause);
  co_return Result<void>();
}

Task<Result<metadata::AppendOpened>> Appender::open_block() {
  metadata::OpenAppend open{.path = path_,
                            .create = options_.create && !known(),
                            .policy = options_.policy,
                            .attributes = options_.attributes,
                            .avoid = full_,
                            .continues = known()};
  if (silent_) open.avoid.push_back(silent_);
  // Servers that are known to be full or silent must stay last in a small cluster.
  if (open.avoid.empty()) {
    open.avoid = parts_.health.stalling_servers(parts_.env.now());
    if (parts_.env.now() < suspected_until_)
      open.avoid.insert(open.avoid.end(), suspects_.begin(), suspects_.end());
    open.avoid.resize(std::min<size_t>(open.avoid.size(), limits::kShardsMax));
  }
  CO_TRY(opened, co_await parts_.session.execute_for<metadata::AppendOpened>(std::move(open)));
  if (known() && opened.value.file != file_)
    co_return fail(Code::kNotFound,
                   "{} was removed or replaced while it was appended to; open it again", path_);
  if (opened.value.block.shards.empty())
    co_return fail(Code::kCorrupt, "the metadata server opened a block without replicas");
  co_return std::move(opened.value);
}

// Whether somebody began to seal the file's last block, and did not end.
Task<Result<void>> Appender::find_sealing() {
  auto located = co_await parts_.session.query_for<metadata::FileLocation>(
      metadata::LocateQuery{.path = path_, .file = {}, .offset = UINT64_MAX, .length = 0});
  // Whoever may append and not read, as to a pack, waits until the leader has the block sealed.
  const bool passing =
      !located && (is_transient(located.error()) || located.error().is(Code::kDenied) ||
                   (located.error().is(Code::kNotFound) && !known()));
  if (passing) co_return Result<void>();
  if (!located) co_return fail(std::move(located).error());
  const auto& location = located->value;
  if (known() && location.file != file_)
    co_return fail(Code::kNotFound,
                   "{} was removed or replaced while it was appended to; open it again", path_);
  const bool sealing = !location.blocks.empty() && location.blocks.back().open_end() &&
                       location.blocks.back().state == metadata::LocatedState::kSealing;
  if (!sealing) co_return Result<void>();
  file_ = location.file;
  closed_ = UnsealedBlock::of(file_, location.blocks.back());
  co_return Result<void>();
}

void Appender::close(const Place& place) {
  if (place_ != place) return;  // somebody else did
  closed_ = UnsealedBlock::of(*place);
  ++closed_in_vain_;
  wanted_ = {.primary_bytes = place->capacity,
             .replicas = place->block.shards.size(),
             .device_class = place->policy.device_class()};
  // Also when another writer left first: whoever opens the next block must avoid the primary.
  if (pace_.slow_windows > 0) {
    suspects_ = {place->block.shards.front().node};
    suspected_until_ = parts_.env.now() + kSuspectFor;
  }
  place_.reset();
}

// Leaves a block that stays far slower than usual. Its primary is the suspect, since a quorum does
// not wait for one other replica.
void Appender::note_pace(const Place& here, Duration took) {
  if (place_ != here) return;
  const Instant now = parts_.env.now();
  if (pace_.records++ == 0) {
    pace_.window_began = now - took;
    pace_.total = Duration();
  }
  pace_.total += took;
  if (pace_.records < kPaceRecordsMin || now - pace_.window_began < kPaceWindow) return;
  const Duration mean = pace_.total / std::exchange(pace_.records, 0);
  const Duration usual = pace_.usual.value_or(mean);
  if (mean <= kPaceSlowFactor * usual + kPaceSlowMargin) {
    pace_.usual = (3 * usual + mean) / 4;
    pace_.slow_windows = 0;
    return;
  }
  if (++pace_.slow_windows < kPaceSlowWindows || now < pace_.stay_until) return;
  if (now >= pace_.stay_until + kStayMax) pace_.stay = Duration();
  pace_.stay = std::clamp(2 * pace_.stay, kStayMin, kStayMax);
  pace_.stay_until = now + pace_.stay;
  parts_.env.log().info("append block {} is to be sealed: appends at {} are far slower than usual",
                        here->block.block, server_name(here->block.shards.front()));
  close(here);
}

void Appender::leave_slow_primary(const Place& here) {
  if (place_ != here) return;
  const metadata::PlacedShard& primary = here->block.shards.front();
  // A pack stays open, because a small file has another way to go.
  if (options_.anew) {
    parts_.health.stalled_appends(primary.node, parts_.env.now());
    // A shard would wait behind the records that are already on their way.
    parts_.health.failed(primary.node, parts_.env.now());
    parts_.health.was_missed(primary.node, parts_.env.now());
    return;
  }
  parts_.env.log().info("append block {} is to be sealed: {} is far slower than its other servers",
                        here->block.block, server_name(primary));
  parts_.health.stalled_appends(primary.node, parts_.env.now());
  close(here);
}

// One of these servers held up a block. The suspects are the servers that all such blocks share.
void Appender::suspect(const std::vector<metadata::PlacedShard>& replicas) {
  const Instant now = parts_.env.now();
  std::vector<NodeId> all;
  for (const metadata::PlacedShard& replica : replicas) all.push_back(replica.node);
  std::erase_if(suspects_, [&](NodeId node) { return std::ranges::count(all, node) == 0; });
  if (suspects_.empty() || now >= suspected_until_) suspects_ = std::move(all);
  suspected_until_ = now + kSuspectFor;
}

// --- A record ---

Task<Result<uint64_t>> Appender::append(Buffer record) {
  CO_TRY(appended, co_await store(std::move(record)));
  co_return appended.offset;
}

Task<Result<Appended>> Appender::store(Buffer record) {
  struct Leave {
    Appender& appender;
    const uint64_t& request;
    ~Leave() {
      appender.under_way_.erase(request);
      appender.changed_.notify();
    }
  };
  if (record.empty())
    co_return fail(Code::kInvalid, "the record is empty; append at least one byte");
  if (record.size() > limits::kAppendRecordBytesMax)
    co_return fail(Code::kTooLarge, "the record has {} bytes; at most {} are allowed",
                   record.size(), limits::kAppendRecordBytesMax);
  while (under_way_.size() >= limits::kRecordsInFlightMax) co_await changed_.wait();
  // The log of a block that was sealed long ago is gone, and could not tell of a record in doubt.
  const bool was_idle = last_record_.is_older_than(parts_.calls.idle_max(), parts_.env);
  last_record_.note(parts_.env);
  if (was_idle && under_way_.empty() && !options_.anew) place_.reset();
  Attempt attempt{.record = std::move(record),
                  .request = ++last_request_,
                  .deadline = parts_.env.now() + limit()};
  under_way_.insert(attempt.request);
  const Leave leave{*this, attempt.request};
  while (!attempt.done) co_await try_once(attempt);
  co_return *attempt.done;
}

// As another record, which no block before has.
void Appender::begin_anew(Attempt& attempt, const metadata::AppendOpened& here) {
  under_way_.erase(attempt.request);
  attempt.request = ++last_request_;
  under_way_.insert(attempt.request);
  attempt.first_tried = here.ordinal;
}

void Appender::stored(Attempt& attempt, const metadata::AppendOpened& here,
                      const proto::AppendRecordReply& reply) {
  closed_in_vain_ = 0;
  full_.clear();
  // The answer with the receipt was lost, and a repetition earns none.
  if (options_.anew && !here.block.shards.front().capability.empty() && reply.receipt().empty())
    return begin_anew(attempt, here);
  const uint64_t offset = reply.file_offset();
  attempt.done = Appended{.offset = offset,
                          .block = here.block.block,
                          .block_offset = offset - std::min(offset, here.block.file_offset),
                          .receipt = reply.receipt()};
}

Duration Appender::limit() const { return options_.limit.value_or(parts_.record_limit); }

bool Appender::is_out_of_reach(const metadata::PlacedShard& primary) const {
  if (std::ranges::count(parts_.health.stalling_servers(parts_.env.now()), primary.node) == 0)
    return false;
  const auto address = Address::parse(primary.address);
  return address && !parts_.rpc.is_connected(*address);
}

Task<> Appender::try_once(Attempt& attempt) {
  if (attempt.is_late(parts_.env.now())) co_return;
  const Instant counted_until = parts_.env.now() + kRecordLimit;
  auto sealed = closed_ ? closed_->replicas : std::vector<metadata::PlacedShard>();
  const Duration waited = space_waits_;
  auto found = co_await place(attempt.deadline);
  attempt.deadline += space_waits_ - waited;
  // Sealing copies the last records to the replicas that lack them, for as long as the link needs.
  if (parts_.env.now() > counted_until) {
    if (closed_) sealed = closed_->replicas;
    if (sealed.empty() && found) sealed = (*found)->block.shards;
    const Instant moved = std::max(last_delivery(parts_.rpc, sealed), counted_until);
    attempt.deadline += moved - counted_until;
    if (!found && moved > counted_until && is_transient_refusal(found.error())) {
      attempt.trouble = std::move(found).error();
      co_return;
    }
  }
  if (!found) co_return attempt.fail_with(std::move(found).error());
  if (attempt.is_late(parts_.env.now())) co_return;
  const Place& here = *found;
  // A small file has other places to go, so it does not wait for the same server again.
  if (const auto& primary = here->block.shards.front(); options_.anew && is_out_of_reach(primary))
    co_return attempt.fail_with(
        {Code::kUnavailable, fmt::format("{} did not answer a moment ago", server_name(primary))});
  if (options_.anew && attempt.first_tried != 0 && attempt.first_tried != here->ordinal)
    begin_anew(attempt, *here);
  // A block that surely has not got it does not count: only of the last few is known what they
  // have.
  if (!attempt.doubtful) attempt.first_tried = here->ordinal;
  if (attempt.block != here->block.block) {
    attempt.block = here->block.block;
    attempt.since = parts_.env.now();
  }
  const Instant sent = parts_.env.now();
  auto reply = co_await send(attempt, here);
  if (watch_.is_slow(here->block.block)) {
    leave_slow_primary(here);
    if (!reply && options_.anew) co_return attempt.fail_with(slow_pack());
  }
  if (!reply && reply.error().is(Code::kDenied))
    co_return after_denial(attempt, here, reply.error());
  if (!reply && options_.anew && reply.error().is(Code::kDeadline))
    co_return attempt.fail_with(std::move(reply).error());  // see unless_slow()
  if (!reply) co_return co_await after_failure(attempt, here, sent, std::move(reply).error());
  first_failure_.reset();
  denials_ = 0;
  silent_ = NodeId();
  using proto::AppendRecordReply;
  switch (reply->message.outcome()) {
    case AppendRecordReply::kStored:
      stored(attempt, *here, reply->message);
      // A pack stays: files have yet to refer to its last records.
      if (!options_.anew && attempt.record.size() <= kPaceRecordBytesMax)
        note_pace(here, parts_.env.now() - attempt.since);
      break;
    case AppendRecordReply::kBusy:
      if (attempt.doubtful)
        attempt.trouble = {Code::kUnavailable,
                           "the chunk server is busy, or the record waits for more copies; start "
                           "the missing chunk servers"};
      co_await parts_.env.sleep(kAppendRetryPause);
      break;
    case AppendRecordReply::kClosed: after_closing(attempt, here, reply->message); break;
    default:
      attempt.done = fail(Code::kUnknown,
                          "the record may or may not be stored: it was sent too long ago to find "
                          "out; look for it in the file before you append it again");
  }
}

Task<Result<rpc::Answer<proto::AppendRecordReply>>> Appender::send(Attempt& attempt, Place here) {
  const metadata::PlacedShard& primary = here->block.shards.front();
  const auto address = Address::parse(primary.address);
  if (!address) co_return fail(Code::kUnavailable, "\"{}\" is not an address", primary.address);
  parts_.rpc.expect(*address, primary.node);
  proto::AppendRecordRequest request;
  *request.mutable_primary() =
      append_replica(here->block.block, here->block.generation, primary.index, primary.node);
  request.set_home(here->file.home.value);
  request.set_file(here->file.file.value);
  request.set_epoch(here->epoch.value);
  request.set_writer(writer_);
  request.set_request(attempt.request);
  request.set_acknowledged_below(*under_way_.begin());
  request.set_first_tried(attempt.first_tried);
  request.set_capability(primary.capability);
  request.set_receipt_wanted(options_.anew);
  const Instant sent = parts_.env.now();
  const Duration left = attempt.deadline - sent;
  // Other programs may fill a distant link, and stall a large record before its first progress.
  const bool may_stall = attempt.record.size() > kPaceRecordBytesMax &&
                         parts_.rpc.own_link().round_trip >= rpc::kWideAreaRoundTrip;
  const Duration silence = may_stall ? waits::kOperation : kRecordLimit;
  const Duration call_limit = std::min(silence, left);
  // A large file of a pack is judged by its own pace. Other records count by their total wait.
  const bool is_judged_alone = options_.anew && attempt.record.size() > kPaceRecordBytesMax;
  auto call = is_judged_alone ? parts_.rpc.call(*address, rpc::Method::kAppendRecord,
                                                rpc::serialize(request), call_limit, attempt.record)
                              : watch_.send(&here->block, {*address, rpc::serialize(request),
                                                           attempt.record, call_limit});
  if (is_judged_alone)
    call = unless_slow(parts_.env, std::move(call),
                       await_slow_pack(&parts_.env, &parts_.rpc, &parts_.health, here->block.shards,
                                       attempt.record.size()));
  auto reply = co_await std::move(call);
  // Only progress lets a call outlast its limit.
  const Instant moved = reply ? parts_.rpc.estimate(*address).delivered : sent;
  attempt.deadline += std::max({sent, moved, parts_.env.now() - silence}) - sent;
  if (!reply) co_return fail(std::move(reply).error());
  rpc::Answer<proto::AppendRecordReply> answer;
  CO_TRY_VOID(rpc::parse(reply->message, answer.message));
  co_return answer;
}

// Opening the block again gives a new capability, if the user still has the right. A primary that
// refuses new capabilities, too, is given up.
void Appender::after_denial(Attempt& attempt, const Place& here, const Error& error) {
  attempt.trouble = error.in(server_name(here->block.shards.front()));
  if (place_ != here) return;
  if (++denials_ <= kDenialsMax) return place_.reset();
  denials_ = 0;
  silent_ = here->block.shards.front().node;
  close(here);
}

// Suspects include sound servers, and avoiding those can push the next block onto another slow
// server. So the primary is believed, unless it blames all replicas but one: its links may be at
// fault.
void Appender::after_closing(const Attempt& attempt, const Place& here,
                             const proto::AppendRecordReply& reply) {
  const Instant now = parts_.env.now();
  const auto& replicas = here->block.shards;
  const auto blamed = static_cast<size_t>(reply.laggards_size());
  if (blamed > 0 && blamed + 1 < replicas.size()) {
    for (const uint32_t server : reply.laggards())
      parts_.health.stalled_appends(NodeId(server), now);
    suspects_.clear();
  } else if (now - attempt.since >= kHeldUp) {
    suspect(replicas);
  }
  close(here);
}

Task<> Appender::after_failure(Attempt& attempt, Place here, Instant sent, Error error) {
  if (may_be_applied(error)) attempt.doubtful = true;
  if (is_final(error)) {
    attempt.fail_with(std::move(error));
    co_return;
  }
  attempt.trouble = error.in(server_name(here->block.shards.front()));
  if (watch_.is_slow(here->block.block)) co_return;
  const Instant now = parts_.env.now();
  // A primary that closes its block fails the records under way, and says why at the next try.
  const auto primary = Address::parse(here->block.shards.front().address);
  const bool unreached = error.is(Code::kUnavailable) ||
                         (primary && parts_.rpc.state(*primary) == rpc::PeerState::kSilent);
  if (place_ == here && !first_failure_) first_failure_ = unreached ? sent : now;
  const bool patient = first_failure_ && now - *first_failure_ < kPrimaryPatience;
  if (patient && !error.is(Code::kPrecondition)) {
    co_await parts_.env.sleep(kAppendRetryPause);
    co_return;
  }
  silent_ = here->block.shards.front().node;
  if (unreached && now - sent >= kPrimaryPatience) parts_.health.stalled_appends(silent_, now);
  close(here);
}

}  // namespace dogfs::nodes
