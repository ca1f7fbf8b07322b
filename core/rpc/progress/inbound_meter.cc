#include "core/rpc/progress/inbound_meter.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/rpc/progress/peer_wait.h"

namespace dogfs::rpc {
namespace {

// Beyond either bound, the earlier samples of the rate lose half of their weight.
constexpr uint64_t kRateSampleBytes = 2 * limits::kMiB;
constexpr Duration kRateSampleTime = 500ms;
// Below the shortest delay of hedged requests, so a busy link is not mistaken for a slow server.
constexpr Duration kCongestedAfter = 40ms;

}  // namespace

void InboundMeter::add(uint64_t bytes, bool continues, Instant now) {
  const Duration gap = now - std::exchange(heard_, now);
  bytes_ += bytes;
  if (!continues) {
    busy_ -= std::min(busy_, gap / 2);
    return;
  }
  if (streamed_ < now - gap - kPeerMemory) {
    timed_bytes_ = 0;
    timed_ = {};
  } else if (timed_bytes_ > kRateSampleBytes || timed_ > kRateSampleTime) {
    timed_bytes_ /= 2;
    timed_ /= 2;
  }
  streamed_ = now;
  timed_bytes_ += bytes;
  timed_ += gap;
  busy_ += gap;
}

bool InboundMeter::take_congestion() {
  if (busy_ < kCongestedAfter) return false;
  busy_ = {};
  return true;
}

uint64_t InboundMeter::rate() const {
  return timed_bytes_ * 1'000'000 / static_cast<uint64_t>(timed_ / 1us + 1);
}

}  // namespace dogfs::rpc
