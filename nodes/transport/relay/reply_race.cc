#include "nodes/transport/relay/reply_race.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/rpc/echo.h"
#include "core/rpc/relay.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

// A probe may take this share of the time that the present route needs for the bytes of the echo.
constexpr int kProbeShare = 4;
// The copy's time includes the leader's work, so a smaller lead suffices than for a ping.
constexpr int kCopyWinningFactor = 2;

}  // namespace

ReplyRace::ReplyRace(Env& env, rpc::Client& rpc, RelayRace::RaceRoute course, Query query,
                     std::function<void()> wake)
    : env_(env),
      rpc_(rpc),
      course_(std::move(course)),
      query_(std::move(query)),
      wake_(std::move(wake)),
      present_round_trip_(rpc.estimate(course_.present).round_trip_min) {
  start(Step::kFirstPing);
}

void ReplyRace::start(Step step) {
  step_ = step;
  sent_ = env_.now();
  const auto send = [this](rpc::Method method, Buffer message, Duration limit, Buffer bulk) {
    const auto ended = [this] {
      ended_ = env_.now();
      wake_();
    };
    auto call = rpc_.start(rival(), method, std::move(message), limit, ended, std::move(bulk));
    if (call) call_ = *std::move(call);
  };
  if (step == Step::kCopy)
    return send(rpc::Method::kRelay, query_.message, query_.limit,
                rpc::encode_relay_order({query_.method, course_.target}));
  if (step == Step::kEcho)
    return send(rpc::Method::kEcho, {}, waits::kOpinion,
                Buffer::take(std::string(echo_bytes(), '\0')));
  send(rpc::Method::kFindLeader, relayed_ping(course_.target), waits::kAnswer, {});
}

std::unique_ptr<rpc::PendingCall> ReplyRace::advance() {
  if (!call_ || !call_->outcome()) return nullptr;
  std::unique_ptr<rpc::PendingCall> ended = std::move(call_);
  const Result<rpc::Reply>& outcome = *ended->outcome();
  if (!outcome || !has_passed(*outcome)) return nullptr;
  if (step_ == Step::kCopy) return ended;
  start(static_cast<Step>(std::to_underlying(step_) + 1));
  return nullptr;
}

// If the narrow link is the caller's or the target's own, the ping waits in its queue. The echo
// also finds a narrow link of the caller that keeps no queue.
bool ReplyRace::has_passed(const rpc::Reply& reply) const {
  if (step_ == Step::kCopy) return reply.bulk.empty();  // the bulk would be the target's error
  // A connection that was made behind a queue overrates its least round trip.
  const Duration distance =
      std::min(rpc_.estimate(rival()).round_trip_min, 2 * present_round_trip_);
  const Duration allowed = distance + present_time(echo_bytes()) / kProbeShare;
  if (step_ == Step::kEcho) return rival_took() <= allowed;
  if (!reached_server(reply)) return false;
  return step_ == Step::kFirstPing || rival_took() <= allowed + present_round_trip_;
}

// Few enough bytes that a caller whose own link is narrow hardly notices them.
uint64_t ReplyRace::echo_bytes() const {
  return std::min<uint64_t>(rpc::echo_padding().size(),
                            query_.rate * static_cast<uint64_t>(to_ms(RelayRace::kSlow)) / 1000);
}

Duration ReplyRace::present_time(uint64_t bytes) const {
  return 1us * static_cast<int64_t>(bytes * 1'000'000 / (query_.rate + 1));
}

bool ReplyRace::is_much_quicker(uint64_t reply_bytes) const {
  return kCopyWinningFactor * rival_took() <
         std::max(ended_ - query_.begun, present_time(reply_bytes));
}

}  // namespace dogfs::nodes
