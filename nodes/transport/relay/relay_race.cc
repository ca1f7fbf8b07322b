#include "nodes/transport/relay/relay_race.h"

#include <algorithm>
#include <utility>

#include "core/proto/metadata.pb.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/method.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kHeadStart = RelayRace::kSlow / 2;
// A competing relay is timed twice: it shares pings among callers, so its first reply may be early.
constexpr int kRivalPings = 2;
constexpr int kWinningFactor = 4;

}  // namespace

Buffer relayed_ping(const Address& target) {
  proto::FindLeaderRequest request;
  request.set_silent(target.to_string());
  return rpc::serialize(request);
}

bool reached_server(const Result<rpc::Reply>& outcome) {
  proto::FindLeaderReply reply;
  return outcome && rpc::parse(outcome->message, reply) && reply.reaches();
}

RelayRace::RelayRace(Env& env, rpc::Client& rpc, RaceRoute course, std::function<void()> wake)
    : env_(env),
      rpc_(rpc),
      course_(std::move(course)),
      wake_(std::move(wake)),
      begun_(env.now()),
      rival_due_(begun_ + std::max(kHeadStart, (kWinningFactor - kRivalPings) *
                                                   rpc.estimate(course_.rival).round_trip_min)) {
  present_ping_ = ping(course_.present, [this] { present_ended_ = env_.now(); });
  if (!present_ping_) present_ended_ = begun_;
}

std::unique_ptr<rpc::PendingCall> RelayRace::ping(const Address& server,
                                                  std::function<void()> ended) {
  auto call = rpc_.start(server, rpc::Method::kFindLeader,
                         server == course_.target ? Buffer() : relayed_ping(course_.target),
                         waits::kAnswer, std::move(ended));
  if (!call) return nullptr;
  return *std::move(call);
}

void RelayRace::advance() {
  if (present_ended_) return;
  if (!rival_begun_ && env_.now() >= rival_due_) {
    rival_begun_ = env_.now();
    rival_ping_ = ping(course_.rival, wake_);
  }
  if (!rival_begun_ || !rival_ping_) return;
  const auto& outcome = rival_ping_->outcome();
  if (!outcome) return;
  const bool reached = reached_server(*outcome);
  rival_ping_.reset();
  if (!reached) return;
  if (++rival_answers_ < kRivalPings)
    rival_ping_ = ping(course_.rival, wake_);
  else
    rival_took_ = env_.now() - *rival_begun_;
}

Instant RelayRace::next_look(Instant latest) const {
  return present_ended_ || rival_begun_ ? latest : std::min(latest, rival_due_);
}

std::optional<Duration> RelayRace::winning_time() const {
  if (!rival_took_) return std::nullopt;
  const Duration rival = *rival_took_ / kRivalPings;
  const Duration present = present_ended_.value_or(env_.now()) - begun_;
  if (present <= std::max(kSlow, kWinningFactor * rival)) return std::nullopt;
  return rival;
}

}  // namespace dogfs::nodes
