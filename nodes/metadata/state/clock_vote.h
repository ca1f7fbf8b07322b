#pragma once
// ClockVote: derives the cluster's time from the wall clocks that a server has heard (README.md).
// It also counts the time since clocks last agreed, as the second opinion beside a single machine.
// Owned by the ClusterClock. Pure.

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/time.h"

namespace dogfs::nodes {

// Two clocks count as agreeing if they differ by no more than this.
inline constexpr Duration kClockTolerance = 2s;
// On a single machine a step up to this size is believed at once: a reboot, or a correction.
inline constexpr Duration kClockStepBelieved = 15min;

class ClockVote {
 public:
  enum class Voters : uint8_t {
    kMachines,   // the cluster has several machines, and each gave at most one reading
    kProcesses,  // the voters are processes on the cluster's only machine
  };
  // Wall time minus this server's monotonic time, so that an offset stays true as time passes.
  struct Offsets {
    Duration stamp{};
    std::optional<Duration> trusted = {};  // absent: there is no second opinion
  };

  // `readings` are wall clocks as offsets from the monotonic clock, the server's own included.
  Offsets decide(std::vector<Duration> readings, Voters voters, Instant now);
  // Whether at least two readings are there, and the middle readings agree.
  static bool is_clear(std::vector<Duration> readings);

  std::optional<Duration> counted() const { return counted_; }
  void count_from(std::optional<Duration> offset) { counted_ = offset; }

 private:
  std::optional<Duration> counted_;
  std::optional<Instant> apart_at_;  // the last vote's time, if counted_ disagreed with it
};

}  // namespace dogfs::nodes
