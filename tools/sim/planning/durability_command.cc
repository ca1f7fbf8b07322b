// `dogfs sim durability`: the yearly probability of a loss, for some storage policies.
#include <cmath>
#include <memory>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "nodes/chunk/rebuilder.h"
#include "sim/durability/burst.h"
#include "sim/durability/markov.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/sim/planning/amounts.h"
#include "tools/sim/planning/loss_chart.h"
#include "tools/sim/planning/planning_commands.h"

namespace dogfs::tool {
namespace {

constexpr uint64_t kDisksOfServerMax = 200;
constexpr size_t kPoliciesMax = 16;

struct DurabilityRequest {
  std::optional<uint64_t> nodes, disks, zones, seed;
  std::string disk_size = "20TB";
  std::string afr = "2%";
  std::string fill = "70%";
  std::string block = "64MiB";
  std::string repair_rate = "100MB";
  std::string detection = "30s";
  std::string die_at_once = "1%";
  std::vector<std::string> policies;
  std::string chart;
  bool markov = false;
};

// The options of the command, parsed into numbers.
struct PlannedCluster {
  sim::Hardware hardware;
  double disk_bytes = 0;
  double fill = 0;
  double failures_per_disk_year = 0;
  double block_bytes = 0;
  double repair_bytes_per_second = 0;
  double detection_seconds = 0;

  double stored_bytes() const { return hardware.all_disks() * disk_bytes * fill; }
};

Result<sim::Hardware> hardware_of(const DurabilityRequest& request) {
  const uint64_t nodes = request.nodes.value_or(100);
  const uint64_t disks = request.disks.value_or(12);
  const uint64_t zones = request.zones.value_or(0);
  if (nodes < 1 || nodes > limits::kNodesMax)
    return fail(Code::kInvalid, "--nodes is {}; a cluster has 1 to {}", nodes, limits::kNodesMax);
  if (disks < 1 || disks > kDisksOfServerMax)
    return fail(Code::kInvalid, "--disks is {}; give 1 to {} for each node", disks,
                kDisksOfServerMax);
  if (zones > 0 && nodes % zones != 0)
    return fail(Code::kInvalid,
                "{} nodes do not make {} equal zones; give --nodes as a multiple of --zones", nodes,
                zones);
  return sim::Hardware{static_cast<uint32_t>(nodes), static_cast<uint32_t>(disks),
                       static_cast<uint32_t>(zones)};
}

Result<PlannedCluster> cluster_of(const DurabilityRequest& request) {
  TRY(hardware, hardware_of(request));
  TRY(disk_bytes, parse_size_with_unit("--disk-size", request.disk_size));
  TRY(fill, parse_percent("--fill", request.fill));
  TRY(afr, parse_percent("--disk-afr", request.afr));
  TRY(block_bytes, parse_size_with_unit("--block", request.block));
  TRY(rate, parse_size_with_unit("--repair-rate", request.repair_rate));
  TRY(detection, parse_age(request.detection, 's'));
  return PlannedCluster{
      hardware, disk_bytes, fill, afr, block_bytes, rate, static_cast<double>(detection)};
}

sim::DurabilityModel model_of(const PlannedCluster& cluster, const placement::Policy& policy) {
  const auto at_once = static_cast<double>(nodes::RebuilderOptions().at_once);
  const double stored_block = cluster.block_bytes * policy.width() / policy.data_shards();
  return {.hardware = cluster.hardware,
          .policy = policy,
          .failures_per_disk_year = cluster.failures_per_disk_year,
          .blocks = std::max(1.0, std::round(cluster.stored_bytes() / stored_block)),
          .detection_seconds = cluster.detection_seconds,
          .repairs_at_once = cluster.hardware.servers * at_once,
          .repair_seconds = cluster.block_bytes * at_once / cluster.repair_bytes_per_second};
}

std::string interval_text(const sim::LossEstimate& estimate) {
  return fmt::format("{:.2e} to {:.2e}", estimate.low, estimate.high);
}

nlohmann::json loss_json(const char* type, const PolicyLoss& loss) {
  return {{"type", type},
          {"policy", loss.policy.text()},
          {"yearly_loss", loss.estimate.yearly},
          {"low", loss.estimate.low},
          {"high", loss.estimate.high},
          {"episodes", loss.estimate.episodes}};
}

// Prints a row per policy. The repair traffic counts k reads and one write per rebuilt shard.
void print_losses(Output& output, const PlannedCluster& cluster,
                  const std::vector<PolicyLoss>& losses) {
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"POLICY"},
               {"LOSS IN A YEAR", kRight},
               {"95 % INTERVAL", kRight},
               {"SPACE", kRight},
               {"USABLE", kRight},
               {"REPAIR OF A DISK", kRight},
               {"REPAIR TRAFFIC A YEAR", kRight}});
  for (const PolicyLoss& loss : losses) {
    const double traffic =
        cluster.stored_bytes() * cluster.failures_per_disk_year * (loss.policy.data_shards() + 1);
    const double usable = cluster.stored_bytes() / loss.space();
    nlohmann::json row = loss_json("durability", loss);
    row.update({{"space_factor", loss.space()},
                {"usable_bytes", usable},
                {"repair_seconds", loss.estimate.repair_seconds},
                {"repair_bytes_per_year", traffic},
                {"at_once_nodes", loss.burst.servers},
                {"at_once_loss", loss.burst.any},
                {"at_once_blocks_lost", loss.burst.blocks}});
    output.object(row);
    table.add({loss.policy.text(), fmt::format("{:.2e}", loss.estimate.yearly),
               interval_text(loss.estimate), fmt::format("{:.2f}x", loss.space()),
               decimal_size_text(usable),
               seconds_in_words(static_cast<uint64_t>(std::ceil(loss.estimate.repair_seconds))),
               decimal_size_text(traffic)});
  }
  table.print(output);
}

Result<void> compare_with_markov(Output& output, const PlannedCluster& cluster,
                                 const std::vector<PolicyLoss>& losses, uint64_t seed) {
  const double seconds = cluster.disk_bytes * cluster.fill / cluster.repair_bytes_per_second;
  Table table({{"POLICY"}, {"PLANNER"}, {"95 % INTERVAL"}, {"MARKOV MODEL"}, {""}});
  for (const PolicyLoss& loss : losses) {
    const auto model =
        sim::single_stripe_model(loss.policy, cluster.failures_per_disk_year, seconds);
    TRY(estimate, sim::estimate_loss(model, seed));
    const double exact = sim::markov_yearly_loss(model);
    nlohmann::json row = loss_json("markov", {loss.policy, estimate});
    row["markov"] = exact;
    output.object(row);
    // Allow for rounding: without redundancy, the confidence interval is a single point.
    constexpr double kRounding = 1.0001;
    const bool within = estimate.low <= exact * kRounding && exact <= estimate.high * kRounding;
    table.add({loss.policy.text(), fmt::format("{:.2e}", estimate.yearly), interval_text(estimate),
               fmt::format("{:.2e}", exact), within ? "within" : "outside"});
  }
  output.line(fmt::format("\nA single stripe of such disks, rebuilt in {}:",
                          seconds_in_words(static_cast<uint64_t>(seconds))));
  table.print(output);
  return {};
}

Result<void> plan_durability(Output& output, DurabilityRequest request) {
  TRY(cluster, cluster_of(request));
  TRY(dying, parse_percent("--die-at-once", request.die_at_once));
  if (!request.chart.empty() && !request.chart.ends_with(".svg"))
    return fail(Code::kInvalid, "the chart is an SVG; give -o a name that ends with .svg");
  if (request.policies.empty()) request.policies = {placement::Policy().text()};
  if (request.policies.size() > kPoliciesMax)
    return fail(Code::kInvalid, "{} policies are too many; give up to {}", request.policies.size(),
                kPoliciesMax);
  std::vector<PolicyLoss> losses;
  for (const std::string& text : request.policies) {
    TRY(policy, placement::Policy::parse(text));
    if (policy.width() > cluster.hardware.servers)
      return fail(Code::kInvalid, "{} needs {} nodes, and --nodes is {}", text, policy.width(),
                  cluster.hardware.servers);
    const sim::DurabilityModel model = model_of(cluster, policy);
    TRY(estimate, sim::estimate_loss(model, request.seed.value_or(1)));
    losses.push_back(
        {policy, estimate, sim::estimate_burst(model, dying, request.seed.value_or(1))});
  }
  const sim::Hardware& hardware = cluster.hardware;
  const std::string words =
      fmt::format("{}{} with {} of {}, {:g} % full; {:.3g} disks fail in a year",
                  counted(hardware.servers, "node"),
                  hardware.zones > 0 ? " in " + counted(hardware.zones, "zone") : "",
                  counted(hardware.disks, "disk"), decimal_size_text(cluster.disk_bytes),
                  100 * cluster.fill, hardware.all_disks() * cluster.failures_per_disk_year);
  output.line(words + "\n");
  print_losses(output, cluster, losses);
  output.line("");
  for (const std::string& line : loss_chart_lines(losses)) output.line(line);
  output.line(fmt::format(
      "\nA loss is that of any block. The nines count only disks that fail independently, and no "
      "unreadable\n"
      "sectors. A failure is noticed in {}, and each node rebuilds {} of blocks a second.",
      seconds_in_words(static_cast<uint64_t>(cluster.detection_seconds)),
      decimal_size_text(cluster.repair_bytes_per_second)));
  if (request.markov)
    TRY_VOID(compare_with_markov(output, cluster, losses, request.seed.value_or(1)));
  if (request.chart.empty()) return {};
  return replace_file(request.chart, loss_chart_svg(losses, words));
}

}  // namespace

void add_durability_command(CLI::App& sim, Output& output) {
  const auto request = std::make_shared<DurabilityRequest>();
  Command command(sim, "durability", "Estimate how likely a cluster loses data within a year");
  output.add_json_option(command.app());
  command.app()
      .add_option("--policy", request->policies,
                  "A storage policy; may be repeated [default: rs-4-2]")
      ->delimiter(',');
  command.number("--nodes", request->nodes, "Chunk servers [default: 100]")
      .number("--disks", request->disks, "Disks per server [default: 12]")
      .number("--zones", request->zones, "Number of equal zones [default: a zone for each node]")
      .option("--disk-size", request->disk_size, "Size of each disk [default: 20TB]")
      .option("--disk-afr", request->afr, "Annual failure rate of a disk [default: 2%]")
      .option("--fill", request->fill, "How full the disks are [default: 70%]")
      .option("--block", request->block, "Mean block size [default: 64MiB]")
      .option("--repair-rate", request->repair_rate,
              "Bytes of blocks that each node rebuilds per second [default: 100MB]")
      .option("--detection", request->detection,
              "Time from a disk's failure until its repair begins [default: 30s]")
      .option("--die-at-once", request->die_at_once,
              "Also report the loss if this share of the nodes dies at once [default: 1%]")
      .number("--seed", request->seed, "Seed of the sampling [default: 1]")
      .flag("--markov", request->markov,
            "Also check the planner against the closed form for one stripe")
      .option("-o,--output", request->chart, "Also write the chart to this SVG file")
      .on_run(command_callback(output, request, plan_durability));
}

}  // namespace dogfs::tool
