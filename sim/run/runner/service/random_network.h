#pragma once
// The randomised runs for networks. Each is short, runs on a named network, has one kind of fault
// that no server causes, and has service limits. Half of them have all of the product's settings.
// README.md lists the faults. Pure.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

bool is_network_seed(uint64_t seed);
// Generates the scenario for a seed that is_network_seed() accepts.
Scenario generate_network_scenario(uint64_t seed);

}  // namespace dogfs::sim
