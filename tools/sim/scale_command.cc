#include "tools/sim/scale_command.h"

#include <chrono>
#include <memory>
#include <optional>

#include <nlohmann/json.hpp>

#include "core/base/limits.h"
#include "sim/run/runner/scale/scale_run.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

constexpr uint32_t kBaselineServers = 3;
constexpr uint64_t kScaleServers = 60;

struct ScaleRequest {
  std::optional<uint64_t> servers, seed;
};

// Returns the file creations per second.
Result<double> report_scale(Output& output, const sim::ScaleShape& shape, double yardstick) {
  TRY(figures, sim::run_at_scale(shape));
  const double rate =
      static_cast<double>(figures.creates) / std::chrono::duration<double>(shape.measured).count();
  const double ratio = yardstick > 0 ? rate / yardstick : 1;
  output.object({{"type", "scale"},
                 {"servers", shape.servers},
                 {"groups", figures.groups},
                 {"creates_per_second", rate},
                 {"ratio", ratio},
                 {"busiest_share", figures.busiest_share},
                 {"mean_share", figures.mean_share}});
  output.line(fmt::format(
      "{:>3} servers, {:>3} groups: {:>8.0f} creates a simulated second, {:>5.1f} times those of "
      "three; processors are {:.0f} % busy, the busiest {:.0f} %",
      shape.servers, figures.groups, rate, ratio, 100 * figures.mean_share,
      100 * figures.busiest_share));
  return rate;
}

Result<void> compare_scales(Output& output, const ScaleRequest& request) {
  const uint64_t servers = request.servers.value_or(kScaleServers);
  if (servers <= kBaselineServers || servers > limits::kGroupMembersMax / 2)
    return fail(Code::kInvalid, "--servers must be from {} to {}, not {}", kBaselineServers + 1,
                limits::kGroupMembersMax / 2, servers);
  sim::ScaleShape shape{.servers = kBaselineServers};
  shape.seed = request.seed.value_or(shape.seed);
  TRY(yardstick, report_scale(output, shape, 0));
  shape.servers = static_cast<uint32_t>(servers);
  TRY_VOID(report_scale(output, shape, yardstick));
  return {};
}

}  // namespace

void add_scale_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<ScaleRequest>();
  Command command(app, "scale",
                  "Compare the creates of many metadata servers with those of three, on modelled "
                  "processors and disks");
  output.add_json_option(command.app());
  command.number("--servers", request->servers, "Metadata servers [default: 60]")
      .number("--seed", request->seed, "Random seed [default: 1]")
      .on_run(command_callback(output, request, compare_scales));
}

}  // namespace dogfs::tool
