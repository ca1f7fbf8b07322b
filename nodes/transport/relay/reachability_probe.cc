#include "nodes/transport/relay/reachability_probe.h"

#include <algorithm>
#include <utility>

#include "core/proto/metadata.pb.h"
#include "core/rpc/message_codec.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAskNextAfter = 50ms;
// The direct ping gets as much extra time as the relayed ping took. Otherwise a server that is slow
// for everybody would seem cut off.
constexpr Duration kPingGraceMin = 25ms;
constexpr Duration kPingGraceMax = waits::kGlance;
// One round trip each for the ping, the question, the relay's own ping, and the grace period.
constexpr int kInquiryRoundTrips = 4;

}  // namespace

bool came_from(const rpc::Client& rpc, const Address& server, const Result<rpc::Reply>& outcome) {
  return outcome || rpc.is_connected(server);
}

ReachabilityProbe::ReachabilityProbe(Env& env, rpc::Client& rpc, Event& changed, Subject subject,
                                     std::vector<Address> servers, bool passed_on)
    : env_(env),
      rpc_(rpc),
      changed_(changed),
      subject_(std::move(subject)),
      servers_(std::move(servers)),
      passed_on_(passed_on),
      begun_(env.now()),
      end_(begun_ + kLifetime),
      last_asked_(begun_) {
  ask(subject_.silent);
}

void ReachabilityProbe::ask(const Address& server) {
  proto::FindLeaderRequest request;
  request.set_of_group(subject_.group.has_value());
  request.set_group(subject_.group.value_or(GroupId()).value);
  if (server != subject_.silent) request.set_silent(subject_.silent.to_string());
  request.set_wait(subject_.waits);
  request.set_passed_on(passed_on_);
  last_asked_ = env_.now();
  if (server != subject_.silent)
    end_ =
        std::max(end_, begun_ + kLifetime + rpc_.wait(server, {.round_trips = kInquiryRoundTrips}));
  auto call = rpc_.start(server, rpc::Method::kFindLeader, rpc::serialize(request), kLifetime,
                         [this] { changed_.notify(); });
  if (call) calls_.emplace(server, *std::move(call));
}

void ReachabilityProbe::take(const Address& server, const Result<rpc::Reply>& outcome) {
  proto::FindLeaderReply reply;
  const bool understood = outcome && rpc::parse(outcome->message, reply);
  if (auto leader = Address::parse(reply.leader()); leader && *leader != subject_.silent)
    findings_.successor = *std::move(leader);
  if (server == subject_.silent) {
    findings_.answers = came_from(rpc_, server, outcome);
    if (findings_.answers) findings_.relay.reset();  // the answer came after all
    findings_.takes_relayed = understood;
    findings_.deposed = understood && subject_.group && !reply.leads();
  } else if (reply.reaches() && !offer_) {
    const Duration grace = std::clamp(env_.now() - begun_, kPingGraceMin,
                                      kPingGraceMax + rpc_.wait(server, {.round_trips = 1}));
    offer_ = {.relay = server, .counts_from = env_.now() + grace, .grace = grace};
  } else if (understood && !subject_.waits) {
    asked_ = servers_.size();  // the target server is probably down
  }
}

bool ReachabilityProbe::has_more_to_ask() const {
  return asked_ < servers_.size() && !offer_ && (!findings_.answers || findings_.deposed);
}

// Gives the direct ping a round trip's head start, or less if the next server to ask is nearer.
Instant ReachabilityProbe::next_question() const {
  const Duration round_trip = std::min(rpc_.estimate(subject_.silent).round_trip,
                                       rpc_.estimate(servers_[asked_]).round_trip);
  return std::max(last_asked_, begun_ + std::min(round_trip, kLifetime / 2)) + kAskNextAfter;
}

const ReachabilityProbe::Findings& ReachabilityProbe::advance() {
  for (auto call = calls_.begin(); call != calls_.end();) {
    const auto& outcome = call->second->outcome();
    if (outcome) take(call->first, *outcome);
    call = outcome ? calls_.erase(call) : std::next(call);
  }
  if (const auto ping = calls_.find(subject_.silent); offer_ && ping != calls_.end())
    offer_->counts_from = std::max(offer_->counts_from, ping->second->moved() + offer_->grace);
  if (offer_ && (env_.now() >= offer_->counts_from || !calls_.contains(subject_.silent))) {
    if (!findings_.answers) findings_.relay = offer_->relay;
    offer_.reset();
    asked_ = servers_.size();
  }
  while (has_more_to_ask() && !findings_.successor &&
         (calls_.empty() || env_.now() >= next_question()))
    ask(servers_[asked_++]);
  return findings_;
}

Instant ReachabilityProbe::next_look() const {
  if (offer_) return std::min(end_, offer_->counts_from);
  const bool asks = has_more_to_ask() && !findings_.successor;
  return asks ? std::min(end_, next_question()) : end_;
}

std::shared_ptr<ReachabilityProbe> ReachabilityProbes::find(
    const ReachabilityProbe::Subject& subject) const {
  const auto known = under_way_.find(subject);
  auto inquiry = known == under_way_.end() ? nullptr : known->second.lock();
  return inquiry && !inquiry->expired() ? inquiry : nullptr;
}

std::shared_ptr<ReachabilityProbe> ReachabilityProbes::join(
    const ReachabilityProbe::Subject& subject,
    const std::function<std::vector<Address>()>& servers) {
  if (auto inquiry = find(subject)) return inquiry;
  std::erase_if(under_way_, [](const auto& entry) { return entry.second.expired(); });
  auto inquiry =
      std::make_shared<ReachabilityProbe>(env_, rpc_, changed_, subject, servers(), passes_on_);
  under_way_[subject] = inquiry;
  return inquiry;
}

}  // namespace dogfs::nodes
