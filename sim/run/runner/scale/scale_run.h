#pragma once
// How many files a cluster creates in a second when processors and disks are its limit. The
// product's servers and clients run in the simulator, without faults, and each metadata server has
// a modelled processor (sim/world/processor.h). Each program fills a directory of its own.

#include <cstdint>

#include "core/base/error.h"
#include "core/base/time.h"

namespace dogfs::sim {

struct ScaleShape {
  uint32_t servers = 3;  // metadata servers; each leads one part of the namespace
  uint32_t programs_per_server = 8;
  uint32_t in_flight = 64;  // concurrent requests per program
  Duration measured = std::chrono::milliseconds(100);
  uint64_t seed = 1;
};

struct ScaleMeasurements {
  uint32_t groups = 0;
  uint64_t creates = 0;      // files created during the measured time
  double busiest_share = 0;  // the utilisation of the busiest processor
  double mean_share = 0;
};

// Returns kCorrupt if a Raft oracle fired, a create failed, or the cluster's file count is wrong.
Result<ScaleMeasurements> run_at_scale(const ScaleShape& shape);

}  // namespace dogfs::sim
