#pragma once
// Generates runs in which too many chunk servers are down for erasure coding, so that puts must
// fall back to temporary replicas (stand-ins). README.md lists the checks.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

Scenario generate_outage_scenario(uint64_t seed);

}  // namespace dogfs::sim
