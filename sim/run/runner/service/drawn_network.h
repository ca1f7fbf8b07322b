#pragma once
// The randomised runs for networks. Each is short, runs on a named network, has one kind of trouble
// that no server causes, and demands service. Half of them have all of the product's settings.
// README.md lists the troubles. Pure.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

bool is_network_seed(uint64_t seed);
// For such a seed.
Scenario draw_network_scenario(uint64_t seed);

}  // namespace dogfs::sim
