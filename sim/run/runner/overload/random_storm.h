#pragma once
// Generates short runs that overload the cluster (README.md): a fault-free baseline, one event that
// triggers the overload, and limits on the degradation during and after that event. Pure.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// One seed in twenty runs an overload storm.
constexpr bool is_storm_seed(uint64_t seed) { return seed % 20 == 12; }

Scenario generate_storm_scenario(uint64_t seed);

}  // namespace dogfs::sim
