#pragma once
// How many files a cluster creates in a second when processors and disks are its limit. The
// product's servers and clients run in the simulator, without faults, and each metadata server has
// a modelled processor (sim/world/processor.h). Each program fills a directory of its own.

#include <cstdint>

#include "core/base/error.h"
#include "core/base/time.h"

namespace dogfs::sim {

struct ScaleShape {
  uint32_t servers = 3;  // each leads one group with names
  uint32_t programs_per_server = 8;
  uint32_t in_flight = 64;  // of each program
  Duration measured = std::chrono::milliseconds(100);
  uint64_t seed = 1;
};

struct ScaleFigures {
  uint32_t groups = 0;
  uint64_t creates = 0;      // in the measured time
  double busiest_share = 0;  // of that time that a processor was busy
  double mean_share = 0;
};

// kCorrupt: an oracle of Raft fired, a create failed, or the cluster counts another number of
// files.
Result<ScaleFigures> run_at_scale(const ScaleShape& shape);

}  // namespace dogfs::sim
