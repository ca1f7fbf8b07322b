#include "tools/sim/costs_command.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/namespace/api/cluster_version.h"
#include "sim/run/runner/costs/cost_run.h"
#include "sim/run/runner/costs/request_run.h"
#include "sim/run/runner/drills/backlog_drill.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

struct CostsRequest {
  std::optional<uint64_t> groups, version;
  bool table = false;
  bool requests = false;
  bool background = false;
};

using CostsByScale = std::array<sim::CountedCosts, sim::kDataScales.size()>;

nlohmann::json costs_json(const sim::Costs& costs, const sim::CostNames& names = sim::kCostNames) {
  nlohmann::json named;
  for (size_t i = 0; i < costs.size(); ++i) named[std::string(names[i])] = costs[i];
  return named;
}

std::string beside_ceilings(const sim::Costs& counts, const sim::Costs& ceilings) {
  std::string cells;
  for (size_t i = 0; i < counts.size(); ++i)
    cells += fmt::format(" {:>14}{}", fmt::format("{}/{}", counts[i], ceilings[i]),
                         counts[i] > ceilings[i] ? '!' : ' ');
  return cells;
}

// Prints an operation's costs. Returns false if it failed, or a cost exceeds its limit.
bool report_costs(Output& output, const sim::CostRow& ceilings, const CostsByScale& counted,
                  bool table) {
  bool all_within = true;
  sim::CostRow row{.operation = ceilings.operation, .groups = ceilings.groups};
  for (size_t i = 0; i < counted.size(); ++i) {
    const Result<sim::Costs>& costs = counted[i].at(row.operation);
    const bool within = costs && sim::counts_above_ceilings(*costs, ceilings.costs[i]).empty();
    all_within = all_within && within;
    row.costs[i] = costs.value_or(sim::Costs{});
    nlohmann::json object = {{"type", "costs"},      {"operation", row.operation},
                             {"groups", row.groups}, {"data", sim::kDataScales[i]},
                             {"ok", within},         {"ceilings", costs_json(ceilings.costs[i])}};
    if (costs)
      object["counts"] = costs_json(*costs);
    else
      object["failure"] = costs.error().message;
    output.object(object);
    const std::string cells =
        costs ? beside_ceilings(*costs, ceilings.costs[i]) : " fails: " + costs.error().message;
    if (!table || !costs)
      output.line(fmt::format("{}{:<23}{:>6}{:>5}{}", table ? "# " : "", row.operation, row.groups,
                              sim::kDataScales[i], cells));
  }
  if (table) output.line(sim::cost_line(row));
  return all_within;
}

Result<void> check_request_work(Output& output, bool table) {
  TRY(counted, sim::count_request_work());
  const std::vector<sim::RequestRow> ceilings = sim::request_ceilings();
  if (!table)
    output.line(
        "For each request, or each MiB of a large one. Copied and checksummed bytes are in KiB.");
  if (!table)
    output.line(fmt::format("{:<22}{:<9} {:>14}", "count/ceiling", "part",
                            fmt::join(sim::kWorkNames, "  ")));
  size_t above = 0;
  for (const sim::RequestRow& row : counted) {
    const auto found = std::ranges::find_if(ceilings, [&](const sim::RequestRow& other) {
      return other.request == row.request && other.part == row.part;
    });
    const sim::Costs most = found == ceilings.end() ? sim::Costs{} : found->work;
    const bool within = sim::counts_above_ceilings(row.work, most).empty();
    above += within ? 0 : 1;
    output.object({{"type", "request_work"},
                   {"request", row.request},
                   {"part", row.part},
                   {"ok", within},
                   {"counts", costs_json(row.work, sim::kWorkNames)},
                   {"ceilings", costs_json(most, sim::kWorkNames)}});
    output.line(table ? sim::request_line(row)
                      : fmt::format("{:<22}{:<9}{}", row.request, row.part,
                                    beside_ceilings(row.work, most)));
  }
  if (above == 0) return {};
  output.note(
      fmt::format("{} of {} rows exceed a ceiling of sim/run/runner/costs/request_ceilings.txt",
                  above, counted.size()));
  output.set_exit_code(kFailed);
  return {};
}

Result<void> check_background_work(Output& output) {
  output.line(
      fmt::format("{:<24}{:>7}{:>16}{:>16}", "count/ceiling", "blocks", "rows", "longest turn"));
  for (const uint64_t blocks : sim::kBackgroundBlocks) {
    const sim::BackgroundCosts costs = sim::count_background_costs(blocks);
    for (const auto& phase : costs.phases) {
      output.object(
          {{"type", "background_work"},
           {"phase", phase.name},
           {"blocks", blocks},
           {"ok", phase.rows <= phase.rows_max && phase.longest_turn <= phase.longest_turn_max},
           {"counts", {{"rows", phase.rows}, {"longest_turn", phase.longest_turn}}},
           {"ceilings", {{"rows", phase.rows_max}, {"longest_turn", phase.longest_turn_max}}}});
      output.line(fmt::format("{:<24}{:>7}{:>16}{:>16}", phase.name, blocks,
                              fmt::format("{}/{}", phase.rows, phase.rows_max),
                              fmt::format("{}/{}", phase.longest_turn, phase.longest_turn_max)));
    }
    for (const sim::Violation& violation : costs.violations) output.note(sim::describe(violation));
    if (!costs.violations.empty()) output.set_exit_code(kFailed);
  }
  return {};
}

Result<void> check_costs(Output& output, const CostsRequest& request) {
  if (request.background &&
      (request.groups || request.version || request.requests || request.table))
    return fail(Code::kInvalid, "--background takes no other option but --json");
  if (request.background) return check_background_work(output);
  if (request.requests && (request.groups || request.version))
    return fail(Code::kInvalid,
                "--requests counts on one group of the newest version; leave --groups and "
                "--cluster-version out");
  if (request.requests) return check_request_work(output, request.table);
  const uint32_t newest = metadata::newest_cluster_version();
  const uint64_t version = request.version.value_or(newest);
  if (version < metadata::kGroupsVersion || version > newest)
    return fail(Code::kInvalid, "--cluster-version must be from {} to {}, not {}",
                metadata::kGroupsVersion, newest, version);
  sim::CostTable ceilings = sim::cost_ceilings();
  std::erase_if(ceilings, [&](const sim::CostRow& row) {
    return row.groups != request.groups.value_or(row.groups);
  });
  if (ceilings.empty())
    return fail(Code::kInvalid, "--groups must be 1, 4 or 16, not {}", request.groups.value_or(0));

  std::map<uint32_t, CostsByScale> by_groups;
  for (const sim::CostRow& row : ceilings) by_groups.try_emplace(row.groups);
  for (auto& [groups, by_scale] : by_groups)
    for (size_t i = 0; i < by_scale.size(); ++i) {
      TRY(counted, sim::count_costs({.groups = groups,
                                     .scale = sim::kDataScales[i],
                                     .version = static_cast<uint32_t>(version)}));
      by_scale[i] = std::move(counted);
    }

  if (!request.table)
    output.line(fmt::format("{:<23}{:>6}{:>5} {:>14}", "count/ceiling", "groups", "data",
                            fmt::join(sim::kCostNames, "  ")));
  size_t above = 0;
  for (const sim::CostRow& row : ceilings)
    above += report_costs(output, row, by_groups.at(row.groups), request.table) ? 0 : 1;
  if (above == 0) return {};
  output.note(
      fmt::format("{} of {} rows fail or exceed a ceiling of sim/run/runner/costs/ceilings.txt",
                  above, ceilings.size()));
  output.set_exit_code(kFailed);
  return {};
}

}  // namespace

void add_costs_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<CostsRequest>();
  Command command(app, "costs",
                  "Count the round trips, messages, log entries, transactions and rows of everyday "
                  "operations, and compare them with their ceilings");
  output.add_json_option(command.app());
  command.number("--groups", request->groups, "Only for 1, 4 or 16 metadata groups")
      .number("--cluster-version", request->version, "Cluster version [default: the newest]")
      .flag("--requests", request->requests,
            "Count the events, coroutine frames, allocations, and copied and checksummed KiB of "
            "single requests instead")
      .flag("--background", request->background,
            "Count the rows of background work at two sizes instead")
      .flag("--table", request->table, "Print the counts alone, in the form of the ceilings' file")
      .on_run(command_callback(output, request, check_costs));
}

}  // namespace dogfs::tool
