#include "sim/run/scenario/format/scenario_json.h"

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "sim/run/scenario/format/json_layout.h"
#include "sim/run/scenario/format/json_reader.h"
#include "sim/run/scenario/format/json_schema.h"
#include "sim/run/scenario/format/members.h"
#include "sim/run/scenario/format/scenario_validator.h"
#include "sim/run/scenario/format/step_json.h"

namespace dogfs::sim {

using nlohmann::json;

namespace {

// The schema leaves the names to the table of networks.
std::optional<Mismatch> find_unknown_network(const json& cluster) {
  if (!cluster.contains("network") || !cluster.at("network").is_string()) return std::nullopt;
  const auto text = cluster.at("network").get<std::string>();
  if (parse_network(text)) return std::nullopt;
  std::vector<std::string> names;
  for (const NamedNetwork& network : named_networks()) names.emplace_back(network.name);
  return Mismatch{"$.cluster.network",
                  fmt::format("{}, or whole numbers as in \"10Mbit/40ms\"", fmt::join(names, ", ")),
                  fmt::format("{:?}", text), did_you_mean(text, names)};
}

}  // namespace

Result<Scenario> parse_scenario(std::string_view text, std::string_view name) {
  const auto parsed = read_json(text);
  if (!parsed) return fail(Code::kInvalid, "{}: {}", name, parsed.error().message);
  const auto refuse = [&](const Mismatch& mismatch) {
    return fail(Code::kInvalid, "{}: {}: {}", name, position_in_json(text, mismatch.path),
                mismatch.text());
  };
  static const json kSchema = schema_of_scenarios();
  if (const auto mismatch = find_mismatch(*parsed, kSchema)) return refuse(*mismatch);
  if (const auto mismatch = find_unknown_network(parsed->at("cluster"))) return refuse(*mismatch);
  const nlohmann::ordered_json file(*parsed);
  if (file.contains("steps")) {
    if (const auto mismatch = find_misplaced_member(file.at("steps"))) return refuse(*mismatch);
  } else if (!file.contains("faults")) {
    return refuse({"$", R"(a member "faults" or "steps")", "neither"});
  }
  Scenario scenario = scenario_from(file);
  if (const auto mismatch = find_nonsense(scenario)) return refuse(*mismatch);
  return scenario;
}

std::string format_scenario(const Scenario& scenario) { return lay_out(json_of(scenario)); }

std::string scenario_schema() { return lay_out(schema_of_scenarios()); }

}  // namespace dogfs::sim
