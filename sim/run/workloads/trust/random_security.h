#pragma once
// The security of a randomised run: its mode, the pace of its operator and intruders, and jumps of
// clocks. A pure function of the random stream.

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Makes a third of the scenarios secure. The rest of the scenario must be generated first.
void generate_security(Random random, Scenario& scenario);

}  // namespace dogfs::sim
