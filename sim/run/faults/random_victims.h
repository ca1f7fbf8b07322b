#pragma once
// Generates faults that repeat, or that hit several nodes at once (a list, a zone or a site). Each
// affected node counts against the fault budget, the limit on simultaneous failures.

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Call after the cluster and workload are generated. Faults occur from `from` to `faults_until`.
void generate_victim_sets(Random random, Duration from, Scenario& scenario);

}  // namespace dogfs::sim
