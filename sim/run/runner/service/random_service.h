#pragma once
// The randomised runs for the oracle of service: a fault-free baseline, then one or two lasting
// partial faults. Only relays crash. README.md says what is generated, and why the service limits
// must hold.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// One seed in eight is a service run. These seeds are even, so some are among those run twice.
constexpr bool is_service_seed(uint64_t seed) { return seed % 8 == 6; }
// One seed in 32 has an outage, a poor link or a slow processor instead.
constexpr bool is_themed_seed(uint64_t seed) { return seed % 32 == 17; }

Scenario generate_service_scenario(uint64_t seed);

}  // namespace dogfs::sim
