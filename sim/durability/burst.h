#pragma once
// Estimates the data loss from a burst: randomly chosen servers die at once with their disks, so
// that no repair helps. README.md has the method. Deterministic.

#include <cstdint>

#include "sim/durability/planner.h"

namespace dogfs::sim {

struct BurstLoss {
  uint32_t servers = 0;  // the number of servers that die
  double blocks = 0;     // the mean number of lost blocks
  double any = 0;        // the probability that any block is lost
};

// `share` is the fraction of servers that die, in (0, 1]. It is rounded to at least one server.
BurstLoss estimate_burst(const DurabilityModel& model, double share, uint64_t seed);

}  // namespace dogfs::sim
