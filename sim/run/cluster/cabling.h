#pragma once
// Gives a world the network that a scenario describes, before any fault: latencies, the distances
// between sites, and the hosts' links.

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class World;

// Hosts that are added later, such as those of operators, are near all others.
void configure_network(World& world, const Scenario& scenario);

}  // namespace dogfs::sim
