#pragma once
// Scenarios as JSON: the files of scenarios/ and the capsules that failing runs leave. What is read
// is checked against the schema that the members describe (members.h), and then for sense: nodes
// that exist, a policy that the cluster can hold.

#include <string>
#include <string_view>

#include "core/base/error.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// The syntax is that of json_reader.h. `name` stands in front of errors:
// "x.json: line 9, column 40: $.faults[2].for: expected ..., found ...".
Result<Scenario> parse_scenario(std::string_view json, std::string_view name);

// A file that parse_scenario() reads as an equal scenario. Members with their default are left out.
std::string format_scenario(const Scenario& scenario);

// Prints the schema. scenarios/schema.json keeps this text for editors.
std::string scenario_schema();

}  // namespace dogfs::sim
