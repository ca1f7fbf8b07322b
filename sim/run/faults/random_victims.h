#pragma once
// The faults of randomised runs that repeat, or that strike a list, a zone or a site. The fault
// budget holds for each node that they strike.

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Call after the cluster and workload are generated. Faults occur from `from` to `faults_until`.
void generate_victim_sets(Random random, Duration from, Scenario& scenario);

}  // namespace dogfs::sim
