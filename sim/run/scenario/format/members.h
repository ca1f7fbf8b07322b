#pragma once
// The members of a scenario file, named once for reading and for writing. Pure.
// scenarios/schema.json describes the same members, and a test holds the two together.

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Of a value that fits the schema.
Scenario scenario_from(const nlohmann::ordered_json& file);
// Without the members that have their default.
nlohmann::ordered_json json_of(const Scenario& scenario);

}  // namespace dogfs::sim
