#include "nodes/transport/links/read_window.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kReadWindowBytesMin = 8 * limits::kMiB;
constexpr uint64_t kUnqueuedReadBytesMax = 256 * limits::kKiB;
constexpr Duration kReadRatePeriod = 250ms;
// The read window, in round trips of data. One fills the link; the rest covers queues and growth.
constexpr int kRoundTripsAhead = 5;
// The connections of a stripe get unequal shares of a link, and TCP takes many round trips to even
// them out. Meanwhile the faster connections must run ahead, or the link is idle.
constexpr int kRoundTripsOfLead = 64;
constexpr Duration kLeadMax = 1500ms;

uint64_t scaled_by_time(uint64_t bytes, Duration part, Duration whole) {
  return bytes * static_cast<uint64_t>(part / 1us) / static_cast<uint64_t>(whole / 1us);
}

}  // namespace

ReadWindow::Slot::Slot(ReadWindow& window, uint64_t bytes)
    : window_(window), bytes_(bytes > kUnqueuedReadBytesMax ? bytes : 0), granted_(window.env_) {
  queued_ = bytes_ > 0 && !(window_.queue_.empty() && window_.has_capacity(bytes_));
  if (queued_)
    place_ = window_.queue_.insert(window_.queue_.end(), this);
  else
    window_.asked_bytes_ += bytes_;
}

Task<> ReadWindow::Slot::wait() {
  for (int idle = 0; queued_;) {
    const Instant since = window_.env_.now();
    co_await granted_.wait_for(waits::kHedge + waits::kRoundTrips * window_.round_trip_);
    // The window grows slowly, because the link is also idle during look-ups and handshakes.
    idle = window_.link_.congested < since ? std::min(idle + 1, 32) : 0;
    if (queued_ && idle > 0 && window_.asked_bytes_ < kReadWindowBytesMin << (idle / 2))
      window_.grant(*this);
  }
}

void ReadWindow::Slot::release() {
  if (bytes_ == 0) return;
  if (queued_) window_.grant(*this);
  window_.asked_bytes_ -= std::exchange(bytes_, 0);
  while (!window_.queue_.empty() && window_.has_capacity(window_.queue_.front()->bytes_))
    window_.grant(*window_.queue_.front());
}

void ReadWindow::grant(Slot& slot) {
  queue_.erase(slot.place_);
  asked_bytes_ += slot.bytes_;
  slot.queued_ = false;
  slot.granted_.set();
}

bool ReadWindow::has_capacity(uint64_t bytes) const {
  return asked_bytes_ == 0 ||
         asked_bytes_ + bytes <= kReadWindowBytesMin + recent_bytes() + stream_bytes();
}

Duration ReadWindow::period() const { return kReadRatePeriod + round_trip_; }

uint64_t ReadWindow::recent_bytes() const {
  return scaled_by_time(delivered_bytes_, period(), period() + (env_.now() - delivered_at_));
}

uint64_t ReadWindow::stream_bytes() const {
  const bool link_is_full = link_.congested > env_.now() - kLeadMax;
  const Duration lead =
      link_is_full ? std::min(kRoundTripsOfLead * round_trip_, kLeadMax) : Duration();
  return scaled_by_time(recent_bytes(), kRoundTripsAhead * round_trip_ + lead, period());
}

// A stripe waits for its farthest server, so the round trip rises at once and falls slowly.
void ReadWindow::delivered(uint64_t bytes, Duration round_trip) {
  delivered_bytes_ = recent_bytes() + bytes;
  delivered_at_ = env_.now();
  round_trip_ = std::max(round_trip, round_trip_ - round_trip_ / 16);
}

}  // namespace dogfs::nodes
