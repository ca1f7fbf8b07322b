#pragma once
// Chooses whether and how a run splits its metadata into groups. Pure; it has a random stream of
// its own, so the other random choices of a seed stay as they are.

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Splits the metadata in half of the clusters that start at the newest version.
void generate_groups(Random random, Scenario& scenario);

}  // namespace dogfs::sim
