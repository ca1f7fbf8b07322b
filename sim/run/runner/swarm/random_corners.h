#pragma once
// The randomised runs for corner cases that other random faults would mask. Some bugs show only if
// one sequence of faults runs undisturbed, or if a leader stays for half a minute. These runs have
// a small cluster, a few such sequences, and the load that shows their effect.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

constexpr bool is_corner_seed(uint64_t seed) { return seed % 20 == 0; }

Scenario generate_corner_scenario(uint64_t seed);

}  // namespace dogfs::sim
