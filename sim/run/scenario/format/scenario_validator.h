#pragma once
// Validates what the scenario schema cannot express: that nodes exist, that the cluster can hold
// the storage policy, and that times are in order. Pure.

#include <optional>

#include "sim/run/scenario/format/json_schema.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Returns the first mistake, or nothing if the scenario can be run.
std::optional<Mismatch> find_nonsense(const Scenario& scenario);

}  // namespace dogfs::sim
