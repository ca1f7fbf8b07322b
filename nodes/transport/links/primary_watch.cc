#include "nodes/transport/links/primary_watch.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/rpc/client.h"
#include "core/rpc/pending_call.h"
#include "core/rpc/waits.h"
#include "nodes/transport/links/echo_probe.h"
#include "nodes/transport/links/link_rules.h"
#include "nodes/transport/server_health.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kPrimaryLookEvery = 250ms;
constexpr Duration kQuickRecord = 25ms;  // besides some round trips
constexpr Duration kProbeAfterMin = waits::kHedge;
constexpr Duration kProbeAfterMax = 64s;
// A primary that echoes nothing, and is slower by this factor, gets no second probe, unless
// leaving it is costly.
constexpr uint64_t kFarSlowerFactor = 10;
constexpr uint64_t kCautionMax = 4;
// Added to the time of echoes, so that scheduling alone makes no server seem slow.
constexpr Duration kEchoNoise = 5ms;

uint64_t rate_during(const Echoes& echoes, uint64_t bytes) {
  return rate_of(bytes, echoes.ended - echoes.begun + kEchoNoise);
}

uint64_t echo_rate(const Echoes& echoes) { return rate_during(echoes, echoes.bytes); }

}  // namespace

PrimaryWatch::PrimaryWatch(Env& env, rpc::Client& rpc, ServerHealth& health)
    : env_(env), rpc_(rpc), health_(health), patience_(kProbeAfterMin) {}

Task<Result<rpc::Reply>> PrimaryWatch::send(const metadata::PlacedBlock* block, Call call) {
  const size_t bytes = call.record.size();
  struct Leave {
    uint64_t& in_flight;
    size_t bytes;
    ~Leave() { in_flight -= bytes; }
  } const leave{bytes_in_flight_, bytes};
  bytes_in_flight_ += bytes;
  const Instant overdue =
      env_.now() + kQuickRecord + waits::kRoundTrips * rpc_.estimate(call.primary).round_trip_min;
  const Instant begun = env_.now();
  Event done(env_);
  CO_TRY(pending, rpc_.start(
                      call.primary, rpc::Method::kAppendRecord, std::move(call.message), call.limit,
                      [&done] { done.set(); }, std::move(call.record)));
  do {
    if (!is_slow(block->block) && is_probe_due(call.primary)) co_await judge(block, call.primary);
    if (is_slow(block->block)) break;
    co_await done.wait_until(std::min(pending->due(), env_.now() + kPrimaryLookEvery));
    count_wait(overdue);
  } while (!pending->outcome() && env_.now() < pending->due());
  if (!pending->outcome())
    co_return fail(pending->give_up(std::min(call.limit, env_.now() - begun)));
  answered_bytes_ += bytes;
  if (*pending->outcome() && env_.now() <= overdue) {
    waited_ = {};
    patience_ = kProbeAfterMin;
  }
  co_return std::move(*pending->outcome());
}

// Records that wait at the same time count once.
void PrimaryWatch::count_wait(Instant since) {
  const Instant now = env_.now();
  if (now > since) waited_ += now - std::max(since, std::exchange(counted_until_, now));
}

// The rate at which the primary receives records; 0 while no bytes arrive there.
uint64_t PrimaryWatch::present_rate(const Address& primary) const {
  const rpc::LinkEstimate link = rpc_.estimate(primary);
  return link.delivered > env_.now() - kProbeAfterMin ? link.send_rate : 0;
}

bool PrimaryWatch::is_probe_due(const Address& primary) const {
  if (judging_ || waited_ < kProbeAfterMin || !rpc_.is_connected(primary)) return false;
  return waited_ >= patience_ || has_spare_capacity(present_rate(primary), judged_rate_);
}

// Each verdict doubles the wait before the next: a full link or a busy cluster is slow everywhere.
Task<> PrimaryWatch::judge(const metadata::PlacedBlock* block, Address primary) {
  struct Leave {
    bool& judging;
    ~Leave() { judging = false; }
  } const leave{judging_};
  judging_ = true;
  Verdict verdict = co_await probe(block, primary);
  // A single probe may meet a stall of TCP.
  if (verdict == Verdict::kSlower) verdict = co_await probe(block, primary);
  if (verdict != Verdict::kSound) slow_block_ = block->block;
  judged_rate_ = verdict == Verdict::kSound ? present_rate(primary) : 0;
  patience_ = std::min(2 * patience_, kProbeAfterMax);
  waited_ = {};
  counted_until_ = env_.now();
}

// The primary is tested after the other servers, so that their echoes do not take its share of the
// link. Its own echoes may wait behind records, whose bytes therefore count, too.
Task<PrimaryWatch::Verdict> PrimaryWatch::probe(const metadata::PlacedBlock* block,
                                                Address primary) {
  const auto second = block->shards.begin() + 1;
  const auto others =
      co_await probe_with_echoes(&env_, &rpc_, {second, block->shards.end()}, waits::kAnswer);
  if (std::ranges::none_of(others, &Echoes::complete)) co_return Verdict::kSound;
  const Echoes best = std::ranges::max(others, {}, echo_rate);
  uint64_t reached_rate = 0;
  for (const Echoes& each : others)
    reached_rate = std::max(reached_rate, rate_during(each, each.link_bytes));

  const uint64_t answered_before = answered_bytes_;
  const Duration limit = waits::kOpinion + 3 * (best.ended - best.begun);
  const Echoes own =
      (co_await probe_with_echoes(&env_, &rpc_, {block->shards.begin(), second}, limit)).at(0);
  const rpc::LinkEstimate link = rpc_.estimate(primary);
  const uint64_t carried_rate = std::max(rate_during(own, answered_bytes_ - answered_before),
                                         link.delivered > own.begun ? link.send_rate : 0);
  // Other writers may share the primary's link, and would follow. So the longer it takes to send
  // the records again, the slower the primary must be.
  const uint64_t caution = std::min(
      1 + bytes_in_flight_ / (1 + bytes_within(waits::kCommit, reached_rate)), kCautionMax);
  if (!has_spare_capacity(caution * echo_rate(own), echo_rate(best)) ||
      !has_spare_capacity(caution * carried_rate, reached_rate))
    co_return Verdict::kSound;
  // The next block should not get an equally slow primary.
  for (const Echoes& each : others)
    if (!each.complete) health_.stalled_appends(each.node, env_.now());
  const bool is_plain =
      caution == 1 && own.bytes == 0 && carried_rate < reached_rate / kFarSlowerFactor;
  co_return is_plain ? Verdict::kFarSlower : Verdict::kSlower;
}

}  // namespace dogfs::nodes
