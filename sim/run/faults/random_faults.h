#pragma once
// Adds link faults, disk faults, clock steps and rolling upgrades to a randomised scenario, after
// its other faults have been chosen. Each function has its own random stream.

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

constexpr Duration kFaultsFrom = 3s;  // by then the cluster has formed and holds some files
constexpr Duration kFaultsUntil = 43s;

Duration generate_duration(Random& random, Duration low, Duration high);

// Adds links that lose packets, limit bandwidth, corrupt bytes, or are slow towards some peers.
void generate_link_faults(Random random, Scenario& scenario);
// Adds single failed syncs and single misdirected writes.
void generate_single_disk_faults(Random random, Scenario& scenario);
// Makes some of the scenario's clock jumps go backwards, and makes some temporary.
void generate_clock_steps(Random random, Scenario& scenario);
// Adds a rolling upgrade: the servers start with the previous build and are upgraded one by one.
void generate_rolling_upgrade(Random random, Scenario& scenario);

}  // namespace dogfs::sim
