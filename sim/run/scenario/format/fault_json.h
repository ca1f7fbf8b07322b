#pragma once
// Converts a Fault to and from JSON, and describes the forms that a fault has there. As for the
// other members of a scenario, one function for each form serves all three (fields.h). Pure.

#include <nlohmann/json_fwd.hpp>

#include "sim/run/scenario/format/fields.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// Converts one fault. `from` must match the schema. A `lasting` fault has no time.
Fault fault_from(const nlohmann::ordered_json& from);
nlohmann::ordered_json fault_json(const Fault& fault, bool lasting);

// Describes a scenario's members "faults" and "lasting".
void describe_faults(Fields field);
// Describes the members by which a step names a fault.
void describe_fault_keys(Fields field);

}  // namespace dogfs::sim
