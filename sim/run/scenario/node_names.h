#pragma once
// Whether the nodes, roles, zones and sites that a scenario names exist, and which name was
// probably meant when one does not. Pure.

#include <optional>
#include <string>

#include "sim/run/scenario/format/json_schema.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Of the victim or the peer of a fault; an empty one is sound. `path` is that of the fault.
std::optional<Mismatch> find_unknown_victim(const Scenario& scenario, const std::string& victim,
                                            const std::string& path);

// Sites have different names, hold nodes that exist, and share none. Loads are in sites that exist.
std::optional<Mismatch> find_mistake_in_sites(const Scenario& scenario);

}  // namespace dogfs::sim
