#pragma once
// The randomised runs in which so many chunk servers are down that only stand-in replicas keep the
// puts going. README.md says what is demanded.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

Scenario generate_outage_scenario(uint64_t seed);

}  // namespace dogfs::sim
