#include "tools/sim/zone_loss_command.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include <nlohmann/json.hpp>

#include "sim/run/runner/scale/zone_loss.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

struct ZoneLossRequest {
  std::optional<uint64_t> servers, zones, blocks, seed;
  std::string policy = "rs-6-3";
};

constexpr uint64_t kServersMax = 10'000;

Result<sim::ZoneLossShape> shape_of(const ZoneLossRequest& request) {
  sim::ZoneLossShape shape;
  TRY(policy, placement::Policy::parse(request.policy));
  shape.policy = policy;
  const uint64_t servers = request.servers.value_or(shape.servers);
  const uint64_t zones = request.zones.value_or(shape.zones);
  shape.blocks = request.blocks.value_or(shape.blocks);
  shape.seed = request.seed.value_or(shape.seed);
  if (servers > kServersMax || zones < 2 || zones > servers)
    return fail(Code::kInvalid,
                "there have to be 2 zones at least, and {} servers at most, each in "
                "one of them",
                kServersMax);
  if (servers - (servers + zones - 1) / zones < policy.width())
    return fail(Code::kInvalid,
                "without a zone fewer servers are left than a block of {} has shards",
                request.policy);
  shape.servers = static_cast<uint32_t>(servers);
  shape.zones = static_cast<uint32_t>(zones);
  return shape;
}

Result<void> run(Output& output, const ZoneLossRequest& request) {
  TRY(shape, shape_of(request));
  const auto begin = std::chrono::steady_clock::now();
  const sim::ZoneLoss loss = sim::lose_zone(shape);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
  output.object({{"type", "zone_loss"},
                 {"servers", shape.servers},
                 {"zones", shape.zones},
                 {"blocks", shape.blocks},
                 {"blocks_hit", loss.blocks_hit},
                 {"blocks_lost", loss.blocks_lost},
                 {"blocks_lacking", loss.blocks_lacking},
                 {"shards_rebuilt", loss.shards_rebuilt},
                 {"mean_bytes", loss.mean_bytes()},
                 {"busiest_percent_of_mean", loss.busiest_percent()},
                 {"seconds", took.count()}});
  output.line(
      fmt::format("{} servers in {} zones lose one: of {} blocks {} lack shards, {} are lost; "
                  "behind the repair "
                  "{} lack any",
                  shape.servers, shape.zones, shape.blocks, loss.blocks_hit, loss.blocks_lost,
                  loss.blocks_lacking));
  output.line(
      fmt::format("each server that is left reads and writes {:.1f} GiB, the busiest one "
                  "{:.2f} times that ({:.1f} s)",
                  static_cast<double>(loss.mean_bytes()) / (1 << 30),
                  static_cast<double>(loss.busiest_percent()) / 100, took.count()));
  if (loss.blocks_lost + loss.blocks_lacking > 0) output.set_exit_code(kFailed);
  return {};
}

}  // namespace

void add_zone_loss_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<ZoneLossRequest>();
  Command command(app, "zone-loss",
                  "Place and repair a million blocks on a hundred servers that lose a zone");
  output.add_json_option(command.app());
  command.number("--servers", request->servers, "Chunk servers [default: 100]")
      .number("--zones", request->zones, "Zones [default: 10]")
      .number("--blocks", request->blocks, "Blocks [default: 1000000]")
      .number("--seed", request->seed, "Random seed [default: 1]")
      .option("--policy", request->policy, "Storage policy [default: rs-6-3]")
      .on_run([&output, request] {
        if (const auto done = run(output, *request); !done) output.error(done.error());
      });
}

}  // namespace dogfs::tool
