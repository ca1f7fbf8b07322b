#pragma once
// The randomised runs in which a cluster ages: a few months of churn, with full disks, growth and a
// change of the storage policy, while servers are killed and cut off. Pure.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

constexpr bool is_aging_seed(uint64_t seed) { return seed % 40 == 13; }

Scenario generate_aging_scenario(uint64_t seed);

}  // namespace dogfs::sim
