#pragma once
// The faults of randomised runs that last long enough for a server to be called slow, and the
// slowness of all servers at once, for which none may be.

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

void draw_slowness(Random random, Scenario& scenario);

}  // namespace dogfs::sim
