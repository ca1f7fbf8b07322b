#pragma once
// The clients' throughput and latency in a recorded run, in equal time steps, for the timeline's
// charts. An operation counts in the step in which it ended; those of checkers do not count.
// page/service.js does the same for the part of a run that the page shows. Pure.

#include <cstdint>
#include <vector>

#include "core/base/time.h"
#include "sim/record/recording.h"

namespace dogfs::tool {

struct ServiceSteps {
  struct Step {
    uint64_t done = 0;
    uint64_t declined = 0;  // operations with a valid error, such as "not found"
    uint64_t refused = 0;   // operations that the cluster could not serve
    uint64_t unknown = 0;
    Duration median{};  // median latency of the operations that were done or declined
    Duration p99{};

    bool has_latency() const { return done + declined > 0; }
  };
  Duration length{};        // the duration of each step
  std::vector<Step> steps;  // consecutive time steps from the start of the run
};

// Buckets the operations into up to 128 time steps, or fewer if each would hold only a few.
ServiceSteps service_in_steps(const sim::Recording& recording, Instant until);

// The times in which some fault was active, in order and without overlaps.
std::vector<sim::Interval> fault_windows(const sim::Recording& recording);

// The least of 1, 2, 5, 10, 20 and so on, times a power of ten, that is not below `least`.
double round_number_from(double least);

}  // namespace dogfs::tool
