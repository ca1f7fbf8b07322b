// The part of Channel that measures its link, and knows whether its calls make progress.

#include <algorithm>

#include "core/rpc/channel.h"

namespace dogfs::rpc {

LinkEstimate Channel::estimate() const {
  LinkEstimate link = link_;
  link.round_trip = round_trips_.recent();
  link.round_trip_min = round_trips_.least();
  if (!connection_) return link;
  const Inflow& inflow = *connection_->inflow();
  link.heard = inflow.heard();
  link.received_bytes += inflow.bytes();
  if (const uint64_t rate = inflow.rate()) link.receive_rate = rate;
  return link;
}

// Any reply may be waiting behind the frame that is arriving. That keeps no call for ever, because
// the server answers each call when its handler's time is over.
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

void Channel::congested() { own_link_.congested = link_.congested = env_.now(); }

void Channel::ponged(const FrameHeader& pong, std::optional<Instant> pinged) {
  const Instant now = env_.now();
  if (pong.deadline_ms != 0) link_.send_rate = pong.deadline_ms * kPongRateUnit;
  if (pinged) {
    // A ping that waited behind this connection's own frames says nothing of the network.
    const bool was_queued = std::max(link_.delivered, link_.congested) > *pinged;
    if (!was_queued || now - *pinged < round_trips_.recent()) round_trips_.add(now - *pinged, now);
  } else if (static_cast<Pong>(pong.method) == Pong::kReceiving) {
    own_link_.congested = link_.delivered = now;
    for (auto each = calls_.upper_bound(pong.call); each != calls_.end(); ++each)
      each->second->progress_ = now;
  } else if (static_cast<Pong>(pong.method) == Pong::kWorking) {
    if (const auto call = calls_.find(pong.call); call != calls_.end())
      call->second->progress_ = now;
  }
}

}  // namespace dogfs::rpc
