#pragma once
// TimeoutEstimator: how many ticks a member waits for another (README.md, "Timeouts"). The wait
// follows the round trip, doubles after each term that ended early, until a term lasts.
// Owned by the Core. Pure.

#include <cstdint>

#include "core/raft/link.h"

namespace dogfs::raft {

class TimeoutEstimator {
 public:
  explicit TimeoutEstimator(uint64_t ticks_min, uint64_t memory_ticks = kMemoryTicks)
      : ticks_min_(ticks_min), memory_ticks_(memory_ticks) {}

  struct RoundTrip {
    uint64_t likely = 0;
    uint64_t longest = 0;  // the longest round trip measured; caps the timeout's backoff
  };
  uint64_t ticks(RoundTrip round_trip) const;

  void tick();
  // Call it when a Raft term begins, with the timeout that applied when the previous term ended.
  void begin_term(uint64_t timeout);

 private:
  uint64_t ticks_min_;
  uint64_t memory_ticks_;
  uint64_t term_age_ = 0;
  uint64_t doublings_ = 0;
  uint64_t doubled_for_ = 0;  // the age of the term at which the doublings end
};

// The round trip of a leader's heartbeats to one follower, in ticks. A delay that has lasted is
// remembered for a while, because a queue that has drained may fill again. The late answers that
// arrive together after a partition leave no trace.
class HeartbeatDelay {
 public:
  void answered(uint64_t sent_at, uint64_t now);
  // A stall has held up heartbeats to a follower that is alive. Remembers a delay of `ticks`.
  void stalled(uint64_t ticks, uint64_t now);
  bool measured() const { return sent_at_ != 0; }
  // Call it at every tick: the delay also decays, and is forgotten, while no answer arrives.
  void decay(uint64_t now, uint64_t memory_ticks = kMemoryTicks);
  uint64_t ticks() const;

 private:
  uint64_t sent_at_ = 0;  // send tick of the newest answered heartbeat
  uint64_t answered_at_ = 0;
  uint64_t latest_ = 0;  // the delay of that heartbeat, until it is forgotten
  uint64_t lasting_ = 0;
  uint64_t lasting_at_ = 0;  // when answers last confirmed it
  uint64_t decayed_at_ = 0;
};

}  // namespace dogfs::raft
