#pragma once
// The randomised runs with a storm (README.md). Such a run is short, and drawn as a whole: a calm
// time, one trigger, and the limits of service during and after it. Pure.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// One seed in twenty.
constexpr bool is_storm_seed(uint64_t seed) { return seed % 20 == 12; }

Scenario draw_storm_scenario(uint64_t seed);

}  // namespace dogfs::sim
