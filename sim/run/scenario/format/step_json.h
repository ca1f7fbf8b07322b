#pragma once
// Converts the steps of a scenario to and from JSON. The schema checks each member of a step by
// itself; find_misplaced_member() checks which members go together. Pure.

#include <optional>

#include <nlohmann/json_fwd.hpp>

#include "sim/run/scenario/format/fields.h"
#include "sim/run/scenario/format/json_schema.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// `steps` is a list that matches the schema.
std::optional<Mismatch> find_misplaced_member(const nlohmann::ordered_json& steps);
// `from` has passed both checks.
ScenarioStep step_from(const nlohmann::ordered_json& from);
nlohmann::ordered_json step_json(const ScenarioStep& step);
// Describes the members of all kinds of steps, apart from the keys of faults.
void describe_step(Fields field);

}  // namespace dogfs::sim
