#pragma once
// The durability planner: the yearly probability that a cluster loses any block because disks fail.
// README.md has the model and the estimator. A function of its arguments.

#include <cstdint>

#include "core/base/error.h"
#include "sim/durability/overlap.h"

namespace dogfs::sim {

inline constexpr double kSecondsPerYear = 365.25 * 86'400;

struct DurabilityModel {
  Hardware hardware;
  placement::Policy policy;
  double failures_per_disk_year = 0;
  double blocks = 1;
  double detection_seconds = 0;  // the time from a failure until repair knows of it
  double repairs_at_once = 1;    // blocks repaired concurrently in the whole cluster
  double repair_seconds = 1;     // the time to repair one block
};

struct LossEstimate {
  double yearly = 0;
  double low = 0;  // `low` and `high` bound the 95 % confidence interval
  double high = 0;
  double repair_seconds = 0;  // the total repair time after one disk fails
  uint64_t episodes = 0;
};

// Returns kInvalid if repair cannot keep up with the failures, or too few sampled failure sequences
// came near a loss for an estimate. The estimate is never 0.
Result<LossEstimate> estimate_loss(const DurabilityModel& model, uint64_t seed);

}  // namespace dogfs::sim
