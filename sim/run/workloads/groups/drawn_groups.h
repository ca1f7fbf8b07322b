#pragma once
// Draws whether and how a run is partitioned.
// Pure; it has a random stream of its own, so the other draws of a seed stay as they are.

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// For half of the clusters that begin at the newest version.
void draw_groups(Random random, Scenario& scenario);

}  // namespace dogfs::sim
