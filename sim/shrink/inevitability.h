#pragma once
// When a failure became inevitable: the earliest moment from which nearly all continuations with
// other random choices fail, too (README.md). Found by bisection. It runs nothing itself. Pure.

#include <cstdint>
#include <functional>
#include <vector>

#include "core/base/time.h"
#include "sim/run/runner/run.h"

namespace dogfs::sim {

// How the continuations from one moment ended.
struct Prospect {
  Instant from;
  uint32_t each = 0;  // continuations of either kind
  uint32_t failed_as_planned = 0;
  uint32_t failed_calm = 0;

  // At least seven of eight.
  bool is_inevitable() const { return 8 * (failed_as_planned + failed_calm) >= 7 * 2 * each; }
};

struct Inevitability {
  Instant avoidable_at;  // the latest moment at which it was found avoidable; 0 if there is none
  Instant inevitable_at;
  bool found = true;                // false: even the latest continuations mostly pass
  std::vector<Prospect> prospects;  // all that were tried, by time
};

// For each divergence, whether its run breaks the same promise.
using Continue = std::function<std::vector<bool>(const std::vector<Divergence>&)>;

struct InevitabilityOptions {
  Instant noticed;  // by the oracle
  Instant ended;    // the run
  uint32_t each = 4;
  Duration precision = 10ms;
};

Inevitability find_inevitability(const InevitabilityOptions& options, const Continue& go_on);

}  // namespace dogfs::sim
