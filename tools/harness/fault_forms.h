#pragma once
// The faults and dates of dogfs/sim.h as those of a scenario. Pure.
// The public header names no internal type, so it has a list of kinds of its own.

#include "core/base/error.h"
#include "sim/run/scenario/scenario.h"
#include "tools/harness/dogfs/sim.h"

namespace dogfs::sim {

// Without its time of beginning. kInvalid for one that its victim cannot suffer.
Result<Fault> scenario_fault(const dogfs::Fault& fault);
// Of so many seconds since 1970. kInvalid.
Result<WallTime> date_at(int64_t seconds);

}  // namespace dogfs::sim
