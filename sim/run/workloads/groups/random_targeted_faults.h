#pragma once
// Generates the faults that target the protocol steps of a partitioned run
// (sim/run/faults/targeted_faults.h). Pure; it has a random stream of its own, so the other random
// choices of a seed stay as they are.

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Adds faults, and gives the first workload enough renames and copies, since those are the
// transactions. A scenario with one group stays as it is.
void generate_targeted_faults(Random random, Scenario& scenario);

}  // namespace dogfs::sim
