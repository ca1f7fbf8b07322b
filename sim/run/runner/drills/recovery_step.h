#pragma once
// The step of a drill that runs `dogfs admin recover` on the disks of metadata servers which are
// switched off. A failed step adds a violation and returns false.

#include <cstdint>
#include <vector>

#include "sim/run/runner/drills/drill_fixture.h"

namespace dogfs::sim {

// The power fails after `events` simulated events, and then the operator runs the command again.
bool recover_by_force(DrillFixture& fixture, const std::vector<Host*>& survivors, uint64_t events);

}  // namespace dogfs::sim
