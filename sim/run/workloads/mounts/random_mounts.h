#pragma once
// The randomised runs that have mounts: every fourth, from seed 3 on. Their choices have a random
// stream of their own, so the other seeds keep their runs. Pure.

#include <cstdint>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

constexpr bool is_mount_seed(uint64_t seed) { return seed % 4 == 3; }

// Removes the cluster versions that mounts cannot use, and the workloads that mounts replace.
void adapt_scenario_for_mounts(Scenario& scenario);
// For a mount seed, replaces some workloads with mounts. A few kinds of runs get no mounts.
void generate_mounts(uint64_t seed, Scenario& scenario);

}  // namespace dogfs::sim
