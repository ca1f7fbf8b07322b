#pragma once
// The randomised runs with an overload storm (README.md). Such a run is short, and generated as a
// whole: a fault-free baseline, one trigger, and the limits of service during and after the
// trigger. Pure.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// One seed in twenty runs an overload storm.
constexpr bool is_storm_seed(uint64_t seed) { return seed % 20 == 12; }

Scenario generate_storm_scenario(uint64_t seed);

}  // namespace dogfs::sim
