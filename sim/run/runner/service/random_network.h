#pragma once
// Generates short runs that test network faults. Each uses a predefined network, has one kind of
// fault (README.md), and limits the degradation that clients may see. Half of them use the
// product's default settings. Pure.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

bool is_network_seed(uint64_t seed);
// Generates the scenario for a seed that is_network_seed() accepts.
Scenario generate_network_scenario(uint64_t seed);

}  // namespace dogfs::sim
