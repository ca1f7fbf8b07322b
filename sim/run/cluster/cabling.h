#pragma once
// Sets up the simulated network that a scenario describes, before any fault: latencies, the
// distances between sites, and the hosts' links.

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class World;

// Affects only existing hosts. Hosts added later, such as operators', get no extra latency.
void configure_network(World& world, const Scenario& scenario);

}  // namespace dogfs::sim
