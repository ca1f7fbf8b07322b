#pragma once
// Checks whether the nodes, roles, zones and sites that a scenario names exist, and which name was
// probably meant when one does not. Pure.

#include <optional>
#include <string>

#include "sim/run/scenario/format/json_schema.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Checks a fault's victim or peer; an empty name is valid. `path` is the fault's JSON path.
std::optional<Mismatch> find_unknown_victim(const Scenario& scenario, const std::string& victim,
                                            const std::string& path);

// Checks that sites have unique names and disjoint, existing nodes, and that loads' sites exist.
std::optional<Mismatch> find_mistake_in_sites(const Scenario& scenario);

}  // namespace dogfs::sim
