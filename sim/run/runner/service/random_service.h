#pragma once
// Generates runs that check clients' throughput under one or two lasting partial faults, against a
// fault-free baseline. Only servers that relay requests crash. README.md justifies the limits.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// One seed in eight checks service under partial faults. They are even, so some are run twice.
constexpr bool is_service_seed(uint64_t seed) { return seed % 8 == 6; }
// One seed in 32 checks service under an outage, a poor link or a slow processor.
constexpr bool is_themed_seed(uint64_t seed) { return seed % 32 == 17; }

Scenario generate_service_scenario(uint64_t seed);

}  // namespace dogfs::sim
