#pragma once
// Finds when a failure became inevitable: the earliest moment from which nearly all continuations
// with other random choices fail, too (README.md). Found by bisection. It runs nothing itself.
// Pure.

#include <cstdint>
#include <functional>
#include <vector>

#include "core/base/time.h"
#include "sim/run/runner/run.h"

namespace dogfs::sim {

// The results of rerunning from one moment with different random choices.
struct ContinuationResults {
  Instant from;
  uint32_t each = 0;  // this many reruns keep the planned faults, and as many drop them
  uint32_t failed_as_planned = 0;
  uint32_t failed_without_faults = 0;

  // Whether at least seven in eight reruns failed.
  bool is_inevitable() const {
    return 8 * (failed_as_planned + failed_without_faults) >= 7 * 2 * each;
  }
};

struct PointOfNoReturn {
  Instant avoidable_at;  // the latest time at which the failure was avoidable, or 0
  Instant inevitable_at;
  bool found = true;                           // false if even the latest reruns mostly pass
  std::vector<ContinuationResults> prospects;  // the results for every moment tried, in time order
};

// Reruns with each divergence, and returns whether each run fails in the same way.
using ContinuationRunner = std::function<std::vector<bool>(const std::vector<Divergence>&)>;

struct InevitabilityOptions {
  Instant noticed;  // when the oracle noticed the failure
  Instant ended;    // when the run ended
  uint32_t each = 4;
  Duration precision = 10ms;
};

PointOfNoReturn find_inevitability(const InevitabilityOptions& options,
                                   const ContinuationRunner& go_on);

}  // namespace dogfs::sim
