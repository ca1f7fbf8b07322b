#pragma once
// What the schema of scenarios cannot say: nodes that exist, a policy that the cluster can hold,
// times in their order. Pure.

#include <optional>

#include "sim/run/scenario/format/json_schema.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// The first mistake; nothing: the scenario can be run.
std::optional<Mismatch> find_nonsense(const Scenario& scenario);

}  // namespace dogfs::sim
