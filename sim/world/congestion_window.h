#pragma once
// CongestionWindow: how many bytes a TCP sender may have in flight, as in Linux with CUBIC
// (RFC 9438). Slow start ends at a loss, or when the round trip grows. Pure; owned by a Flow.

#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "sim/world/link_impairment.h"

namespace dogfs::sim {

class CongestionWindow {
 public:
  static constexpr uint64_t kInitialBytes = 10 * kPacketBytes;

  uint64_t bytes() const { return bytes_; }

  // Records how much of the window is in use, since an unused window must not grow.
  void note_bytes_in_flight(uint64_t bytes);
  // Grows the window for `bytes` that were sent at `sent`, and are acknowledged at `now`.
  void acknowledge(uint64_t bytes, Instant sent, Instant now);
  // Shrinks the window for a lost packet that was sent at `sent`, at most once per round trip.
  void lose(Instant sent, Instant now);
  // Shrinks the window to one packet after a retransmission timeout.
  void time_out(Instant sent, Instant now);
  // Halves the window for each `timeout` in which nothing was sent (RFC 2861).
  void restart(Duration idle, Duration timeout);

 private:
  // Statistics of one round trip, which ends when a packet sent after `began` is acknowledged.
  struct Round {
    Instant began{};
    Duration trip_min = Duration::max();
    uint64_t flight_max = 0;
    uint64_t acknowledged = 0;
  };

  void end_round(Instant now);
  void avoid_congestion(uint64_t acknowledged, Instant now);

  uint64_t bytes_ = kInitialBytes;
  uint64_t threshold_ = UINT64_MAX;  // the slow start threshold (ssthresh)
  uint64_t plateau_ = 0;             // the window at the last loss
  uint64_t reno_bytes_ = 0;          // the window that Reno would have
  std::optional<Instant> plateau_at_;
  Instant reduced_ = Instant::min();
  Duration trip_min_ = Duration::max();
  Round round_;
  uint64_t last_flight_max_ = 0;
  bool delay_found_ = false;  // HyStart has ended a slow start since the last timeout
};

}  // namespace dogfs::sim
