#include "sim/run/scenario/format/scenario_json.h"

#include <nlohmann/json.hpp>

#include "sim/run/scenario/format/json_layout.h"
#include "sim/run/scenario/format/json_reader.h"
#include "sim/run/scenario/format/json_schema.h"
#include "sim/run/scenario/format/members.h"
#include "sim/run/scenario/format/sense.h"

namespace dogfs::sim {

using nlohmann::json;

Result<Scenario> parse_scenario(std::string_view text, std::string_view name) {
  const auto parsed = read_json(text);
  if (!parsed) return fail(Code::kInvalid, "{}: {}", name, parsed.error().message);
  const auto refuse = [&](const Mismatch& mismatch) {
    return fail(Code::kInvalid, "{}: {}: {}", name, place_in_json(text, mismatch.path),
                mismatch.text());
  };
  static const json kSchema = json::parse(scenario_schema());
  if (const auto mismatch = find_mismatch(*parsed, kSchema)) return refuse(*mismatch);
  Scenario scenario = scenario_from(nlohmann::ordered_json(*parsed));
  if (const auto mismatch = find_nonsense(scenario)) return refuse(*mismatch);
  return scenario;
}

std::string format_scenario(const Scenario& scenario) { return lay_out(json_of(scenario)); }

}  // namespace dogfs::sim
