#pragma once
// Converts the faults and dates of dogfs/sim.h to those of a scenario. Pure. The public header
// names no internal type, so it has a list of kinds of its own.

#include "core/base/error.h"
#include "sim/run/scenario/scenario.h"
#include "tools/harness/dogfs/sim.h"

namespace dogfs::sim {

// Converts a fault, without its start time. kInvalid if the fault cannot apply to its victim.
Result<Fault> scenario_fault(const dogfs::Fault& fault);
// Converts seconds since 1970. Fails with kInvalid if they are out of range.
Result<WallTime> date_at(int64_t seconds);

}  // namespace dogfs::sim
