// The part of Channel that measures its link, and knows whether its calls make progress.

#include <algorithm>

#include "core/rpc/channel.h"

namespace dogfs::rpc {
namespace {

// A proxy answers TCP's handshake itself. If both the hello and the first ping take this much
// longer, the server is behind a proxy.
constexpr Duration kProxyDetourMin = 10ms;

// Whether the call makes an append replica receive bytes from another server.
bool fills_replica(Method method) {
  return method == Method::kAppendCatchUp || method == Method::kAppendClose;
}

}  // namespace

LinkEstimate Channel::estimate() const {
  LinkEstimate link = link_;
  link.round_trip = round_trips_.recent();
  link.round_trip_min = round_trips_.least();
  link.local &= link.round_trip_min < kProxyDetourMin;
  if (!connection_) return link;
  const InboundMeter& inflow = *connection_->inflow();
  link.heard = inflow.heard();
  link.received_bytes += inflow.bytes();
  if (const uint64_t rate = inflow.rate()) link.receive_rate = rate;
  return link;
}

// Any arriving frame counts as progress, since the reply may be queued behind it. No call waits
// forever, because the server answers each call when its handler times out.
Instant Channel::progress_for(uint64_t call) const {
  if (resolving_ && !unresolved_) return env_.now();
  if (!connection_) return stepped_;
  return std::max({stepped_, connection_->inflow()->streamed(),
                   call > answered_.call ? answered_.at : Instant::min()});
}

// Requests arrive in order, so the server has all calls before this call by now.
void Channel::note_answer(const PendingCall& call) {
  if (call.id_ < answered_.call) return;
  const Instant now = connection_->inflow()->heard();
  for (auto each = calls_.upper_bound(answered_.call); each->first < call.id_; ++each)
    each->second->progress_ = now;
  answered_ = {.call = call.id_, .begun = call.begun_, .at = now};
}

void Channel::congested() {
  own_link_.congested = link_.congested = env_.now();
  own_link_.rate = link_.receive_rate = connection_->inflow()->rate();
}

Instant Channel::link_last_full() const {
  return likely_round_trip() >= kWideAreaRoundTrip ? own_link_.congested : Instant::min();
}

Duration Channel::stall_allowance_since(Instant begun) const {
  const Instant lately = begun - options_.ping_after;
  return std::max(stall_allowance(link_.delivered > lately ? link_.send_rate : 0),
                  stall_allowance(link_.congested > lately ? link_.receive_rate : 0));
}

void Channel::ponged(const FrameHeader& pong, std::optional<Instant> pinged) {
  const Instant now = env_.now();
  if (pong.deadline_ms != 0) link_.send_rate = pong.deadline_ms * kPongRateUnit;
  if (pinged && *pinged < link_.connected + 2 * options_.ping_after) {
    round_trips_.add(now - *pinged, now);
    const Duration whole_way = round_trips_.recent();
    if (whole_way > 2 * round_trips_.least() + kProxyDetourMin) round_trips_ = {};
    round_trips_.add(whole_way, now);
  } else if (pinged) {
    // A ping that waited behind this connection's own frames says nothing of the network.
    const bool was_queued = std::max(link_.delivered, link_.congested) > *pinged;
    if (!was_queued || now - *pinged < round_trips_.recent()) round_trips_.add(now - *pinged, now);
  } else if (static_cast<Pong>(pong.method) == Pong::kReceiving) {
    own_link_.congested = link_.delivered = now;
    own_link_.rate = link_.send_rate;
    for (auto each = calls_.upper_bound(pong.call); each != calls_.end(); ++each)
      each->second->progress_ = now;
  } else if (static_cast<Pong>(pong.method) == Pong::kWorking) {
    if (const auto call = calls_.find(pong.call); call != calls_.end()) {
      call->second->progress_ = now;
      if (fills_replica(call->second->method_)) link_.delivered = now;
    }
  }
  if (pinged) own_link_.round_trip = round_trips_.recent();
}

}  // namespace dogfs::rpc
