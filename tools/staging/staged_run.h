#pragma once
// run_staged: a scenario on real servers: its cluster, its clients, those of its faults that can be
// staged, and the same verdict as in the simulator, as far as it follows from what clients were
// told and from the log that the metadata servers leave.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "sim/check/floors.h"
#include "sim/check/service/service_table.h"
#include "sim/check/violation.h"
#include "sim/record/recording.h"
#include "sim/run/scenario/scenario.h"
#include "tools/staging/staged_cluster.h"

namespace dogfs::tool {

struct StagedResult {
  std::vector<sim::Violation> violations;
  sim::Tally tally;
  sim::Recording recording;
  sim::ServiceTable service;
  bool ok() const { return violations.empty(); }
};

struct StagedOptions {
  uint64_t seed = 1;                             // of what clients ask and who is "any"
  std::function<void(const std::string&)> tell;  // what happens, a line each
};

// The cluster is laid out, and down; afterwards it is down again. An error: it could not be judged.
Result<StagedResult> run_staged(const sim::Scenario& scenario, StagedCluster& cluster,
                                const StagedOptions& options);

}  // namespace dogfs::tool
