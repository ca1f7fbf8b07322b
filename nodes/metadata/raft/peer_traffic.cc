#include "nodes/metadata/raft/peer_traffic.h"

#include <algorithm>
#include <bit>
#include <cstdint>

#include "core/base/limits.h"
#include "core/rpc/progress/peer_wait.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

// Assumed rates in bytes a second: before any measurement, and for a link that has just slowed.
constexpr uint64_t kUnmeasuredPeerRate = 4 * limits::kMiB;
constexpr uint64_t kNarrowPeerRate = 64 * limits::kKiB;
constexpr uint64_t kPeerRateMax = uint64_t{1} << 36;
// The smallest batch. Smaller ones cannot measure the rate, so a recovered link would seem slow.
constexpr size_t kPeerBatchBytesMin = 64 * limits::kKiB;
constexpr size_t kBusyGroupBytes = kPeerBatchBytesMin / 4;
constexpr Duration kPeerBatchLasts = 50ms;
constexpr Duration kOvertakeEvery = 50ms;
// A snapshot piece is sized to last this many round trips, since the link idles for one after each.
constexpr int kRoundTripsPerPiece = 8;

// After this long without progress a connection is stuck. Heartbeats must then stop bypassing it.
Duration stall_threshold(const rpc::LinkEstimate& estimate) {
  return waits::kAnswer + rpc::Wait{.round_trips = 2}.over(estimate.round_trip);
}

}  // namespace

void PeerTraffic::measured(const rpc::LinkEstimate& estimate, Instant now) {
  estimate_ = estimate;
  std::erase_if(busy_groups_,
                [&](const auto& group) { return now - group.second > stall_threshold(estimate); });
}

void PeerTraffic::sent(GroupId group, size_t bytes, Instant now) {
  const Duration takes = std::chrono::microseconds(bytes * 1'000'000 / kNarrowPeerRate);
  drained_at_ = std::min(std::max(drained_at_, now) + takes, now + stall_threshold(estimate_));
  if (bytes >= kBusyGroupBytes) busy_groups_[group] = now;
}

void PeerTraffic::stalled(Instant now) { stalled_until_ = now + kOvertakeEvery; }

// Rounded to a power of two, so that the Raft cores are seldom told of a change.
size_t PeerTraffic::share_of(Duration time) const {
  const uint64_t rate =
      estimate_.send_rate == 0 ? kUnmeasuredPeerRate : std::min(estimate_.send_rate, kPeerRateMax);
  const uint64_t bytes = rate * static_cast<uint64_t>(to_ms(time)) / 1000;
  return std::bit_ceil(
      std::max<size_t>(bytes / std::max<size_t>(1, busy_groups_.size()), kPeerBatchBytesMin));
}

// The window holds twice what the link needs, so the measured rate can grow.
raft::Link PeerTraffic::link(Duration tick) const {
  const size_t window = 2 * share_of(estimate_.round_trip_min + 2 * kPeerBatchLasts);
  return {.distance = static_cast<uint64_t>(estimate_.round_trip_min / tick),
          .round_trip = static_cast<uint64_t>(estimate_.round_trip / tick),
          .append_bytes = std::min(share_of(kPeerBatchLasts), limits::kAppendBytesMax),
          .bytes_in_flight = std::min(window, limits::kAppendBytesInFlightMax)};
}

size_t PeerTraffic::piece_bytes() const {
  return std::min(share_of(kRoundTripsPerPiece * estimate_.round_trip_min + kPeerBatchLasts),
                  limits::kSnapshotPieceBytes);
}

bool PeerTraffic::may_delay_heartbeats(Instant now) const {
  return now < stalled_until_ || drained_at_ > now + kOvertakeEvery ||
         estimate_.delivered > now - stall_threshold(estimate_);
}

bool PeerTraffic::take_turn_to_overtake(GroupId group, Instant now) {
  const auto [last, is_first] = overtook_at_.try_emplace(group, now);
  if (!is_first && now - last->second < kOvertakeEvery) return false;
  last->second = now;
  return true;
}

}  // namespace dogfs::nodes
