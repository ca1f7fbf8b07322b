#pragma once
// The faults of a randomised run that are drawn when all others are known. Each function has a
// stream of its own.

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

constexpr Duration kFaultsFrom = 3s;  // the cluster has formed and holds some files
constexpr Duration kFaultsUntil = 43s;

Duration draw_duration(Random& random, Duration low, Duration high);

// Links that lose packets, are narrow, change bytes, or are slow towards some peers.
void draw_link_faults(Random random, Scenario& scenario);
// Single syncs that fail, and single writes that go astray.
void draw_single_disk_faults(Random random, Scenario& scenario);
// Turns some jumps of clocks backwards, and lets some return.
void draw_clock_steps(Random random, Scenario& scenario);
// The servers begin with the build before this one, and are upgraded one by one.
void draw_rolling_upgrade(Random random, Scenario& scenario);

}  // namespace dogfs::sim
