// The part of Channel that feeds its detector, and knows whether its calls make progress.

#include <algorithm>

#include "core/rpc/channel.h"

namespace dogfs::rpc {
namespace {

// Whether the call makes an append replica receive bytes from another server.
bool fills_replica(Method method) {
  return method == Method::kAppendCatchUp || method == Method::kAppendClose;
}

}  // namespace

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

void Channel::congested() { detector_.receiving(env_.now()); }

Instant Channel::link_last_full() const { return detector_.link_last_full(); }

void Channel::ponged(const FrameHeader& pong, std::optional<Instant> pinged) {
  const Instant now = env_.now();
  if (pong.deadline_ms != 0) detector_.send_rate_reported(pong.deadline_ms * kPongRateUnit, now);
  if (pinged) {
    detector_.ping_answered(*pinged, now);
  } else if (static_cast<Pong>(pong.method) == Pong::kReceiving) {
    detector_.sending(now);
    for (auto each = calls_.upper_bound(pong.call); each != calls_.end(); ++each)
      each->second->progress_ = now;
  } else if (static_cast<Pong>(pong.method) == Pong::kWorking) {
    if (const auto call = calls_.find(pong.call); call != calls_.end()) {
      call->second->progress_ = now;
      if (fills_replica(call->second->method_)) detector_.delivered(now);
    }
  }
}

}  // namespace dogfs::rpc
