#include "core/raft/timeout_estimator.h"

#include <algorithm>

namespace dogfs::raft {
namespace {

// The timeout in round trips. TCP stalls for up to three when it loses a packet twice.
constexpr uint64_t kRoundTripsAwaited = 5;
// The most round trips to wait. If terms still end early, the network is not the cause.
constexpr uint64_t kRoundTripsAwaitedMax = 8;
constexpr uint64_t kDoublingsMax = 5;
constexpr uint64_t kShortTermTimeouts = 10;
// The longest timeout, in minimum timeouts.
constexpr uint64_t kPatienceMax = 50;
// The remembered peak heartbeat delay decays by a quarter this often before it is forgotten.
constexpr uint64_t kDecaysInMemory = 3;

}  // namespace

uint64_t TimeoutEstimator::ticks(RoundTrip round_trip) const {
  const uint64_t most = kPatienceMax * ticks_min_;
  const uint64_t likely = std::min(round_trip.likely, most);
  const uint64_t longest = std::clamp(round_trip.longest, likely, most);
  const uint64_t doubled = std::max(ticks_min_, kRoundTripsAwaited * likely) << doublings_;
  return std::clamp(std::min(doubled, kRoundTripsAwaitedMax * longest), ticks_min_, most);
}

void TimeoutEstimator::tick() {
  if (++term_age_ >= doubled_for_) doublings_ = 0;
}

void TimeoutEstimator::begin_term(uint64_t timeout) {
  if (term_age_ < kShortTermTimeouts * timeout && doublings_ < kDoublingsMax) ++doublings_;
  term_age_ = 0;
  doubled_for_ = memory_ticks_ + 2 * timeout;  // an election may take twice its timeout
}

void HeartbeatDelay::answered(uint64_t sent_at, uint64_t now) {
  if (sent_at <= sent_at_ || sent_at > now) return;
  // Remember a delay only if the previous answer, from an earlier tick, showed it too.
  if (now > answered_at_) {
    const uint64_t both = std::min(now - sent_at, answered_at_ - sent_at_);
    if (both >= lasting_) lasting_at_ = now;
    lasting_ = std::max(lasting_, std::min(both, lasting_ + now - answered_at_));
  }
  sent_at_ = sent_at;
  answered_at_ = now;
  latest_ = now - sent_at;
}

void HeartbeatDelay::stalled(uint64_t ticks, uint64_t now) {
  if (ticks < lasting_) return;
  lasting_ = ticks;
  lasting_at_ = now;
}

void HeartbeatDelay::decay(uint64_t now, uint64_t memory_ticks) {
  if (now - answered_at_ > latest_ + memory_ticks) latest_ = 0;
  if (now - lasting_at_ > memory_ticks) lasting_ = 0;
  if (now - decayed_at_ < memory_ticks / kDecaysInMemory) return;
  lasting_ = lasting_ * 3 / 4;
  decayed_at_ = now;
}

uint64_t HeartbeatDelay::ticks() const { return std::max(latest_, lasting_); }

}  // namespace dogfs::raft
