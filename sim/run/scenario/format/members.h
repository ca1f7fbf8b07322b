#pragma once
// Converts a Scenario to and from JSON, and describes that JSON. One list of members (fields.h)
// serves all three. Pure.

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Converts JSON to a scenario. `file` must match the schema.
Scenario scenario_from(const nlohmann::ordered_json& file);
// Converts a scenario to JSON, omitting the members that have their default value.
nlohmann::ordered_json json_of(const Scenario& scenario);
// Describes the JSON as JSON Schema. scenarios/schema.json is printed from the result.
nlohmann::json schema_of_scenarios();

}  // namespace dogfs::sim
