// File creations per CPU second of the busiest server, on many servers and on three. A create costs
// less when more entries share a sync. So the large cluster runs first, and the load of three
// servers is then adjusted until their batches are as large.

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "tools/bench/groups/comparisons.h"
#include "tools/bench/groups/group_work.h"
#include "tools/bench/server_figures.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

constexpr double kCreatingSeconds = 3;
constexpr uint32_t kProgramsOfServer = 4;
constexpr uint32_t kInFlightOfServer = 192;
constexpr double kAdjustedInFlightMax = 4096;
constexpr uint32_t kFewServers = 3;
constexpr double kEntriesOfCreate = 3;  // a create adds one log entry on each of three replicas
constexpr double kBatchTolerance = 0.1;
constexpr int kLoadsTriedMax = 6;

struct CreateMeasurements {
  uint32_t in_flight = 0;
  double per_cpu_second = 0;    // total creates per CPU second of the busiest server
  double entries_per_sync = 0;  // over all servers
  double busiest_to_mean = 0;   // the busiest server's CPU time divided by the mean
};

// A file creation workload: each client writes to one metadata group, with equally many per group.
class CreateLoad {
 public:
  static Result<CreateLoad> start(const Comparison& comparison, GroupedShape shape) {
    TRY(placed, comparison.start(shape));
    TRY(directories, group_work::spread_directories(*placed.cluster));
    CreateLoad load{comparison, std::move(placed)};
    for (const auto& [group, numbers] : directories) load.directories_.push_back(numbers.front());
    return load;
  }

  Result<CreateMeasurements> measure(uint32_t in_flight) {
    GroupedCluster& cluster = *placed_.cluster;
    Effort effort = group_work::effort_for_concurrency(in_flight);
    effort.programs =
        std::clamp(kProgramsOfServer * cluster.shape().servers, effort.programs, in_flight);
    effort.seconds = comparison_.options.seconds.value_or(kCreatingSeconds);
    TRY(before, all_figures(cluster.cluster()));
    TRY(timed, cluster.run(effort, [&](nodes::Client& client, uint32_t worker, uint64_t) {
      const uint32_t directory = directories_[worker % effort.programs % directories_.size()];
      return group_work::create(client,
                                group_work::path_in(directory, fmt::format("n-{:019}", next_++)));
    }));
    TRY(after, all_figures(cluster.cluster()));
    if (after.size() != before.size()) return fail(Code::kUnavailable, "a server has ended");
    double busiest_us = 0;
    double all_us = 0;
    double syncs = 0;
    for (size_t i = 0; i < after.size(); ++i) {
      if (!after[i].metadata) continue;
      busiest_us = std::max(busiest_us, after[i].cpu_us - before[i].cpu_us);
      all_us += after[i].cpu_us - before[i].cpu_us;
      syncs += static_cast<double>(after[i].syncs - before[i].syncs);
    }
    const auto creates = static_cast<double>(timed.operations());
    return CreateMeasurements{.in_flight = in_flight,
                              .per_cpu_second = creates / busiest_us * 1e6,
                              .entries_per_sync = creates * kEntriesOfCreate / syncs,
                              .busiest_to_mean = busiest_us * cluster.shape().servers / all_us};
  }

 private:
  CreateLoad(const Comparison& comparison, PlacedCluster placed)
      : comparison_(comparison), placed_(std::move(placed)) {}

  const Comparison& comparison_;
  PlacedCluster placed_;
  std::vector<uint32_t> directories_;  // one directory in each group that stores file names
  uint64_t next_ = 0;
};

void report_creates(Output& output, GroupedShape shape, const CreateMeasurements& figures) {
  output.object({{"bench", "groups"},
                 {"part", "scale"},
                 {"servers", shape.servers},
                 {"groups", shape.groups},
                 {"in_flight", figures.in_flight},
                 {"creates_per_cpu_second", figures.per_cpu_second},
                 {"entries_per_sync", figures.entries_per_sync},
                 {"busiest_to_mean", figures.busiest_to_mean}});
  output.line(
      fmt::format("servers: {:>2}, groups: {:>2}, in flight: {:>4}: {:>6.0f} creates a CPU second "
                  "of the busiest, which uses {:.2f} of the mean; {:.1f} entries a sync",
                  shape.servers, shape.groups, figures.in_flight, figures.per_cpu_second,
                  figures.busiest_to_mean, figures.entries_per_sync));
}

Result<CreateMeasurements> measure_many_servers(const Comparison& comparison) {
  const uint32_t servers = comparison.options.servers;
  const GroupedShape shape{servers, servers + 1};  // one extra, as the root group stores little
  TRY(load, CreateLoad::start(comparison, shape));
  TRY(figures, load.measure(kInFlightOfServer * servers));
  report_creates(comparison.output, shape, figures);
  return figures;
}

Result<void> compare_with_three(const Comparison& comparison, uint32_t groups,
                                const CreateMeasurements& many) {
  const auto gap = [&](const CreateMeasurements& few) {
    return std::abs(few.entries_per_sync / many.entries_per_sync - 1);
  };
  const GroupedShape shape{kFewServers, groups};
  TRY(load, CreateLoad::start(comparison, shape));
  std::optional<CreateMeasurements> closest;
  uint32_t in_flight = kInFlightOfServer * kFewServers;
  for (int tried = 0; tried < kLoadsTriedMax; ++tried) {
    TRY(few, load.measure(in_flight));
    report_creates(comparison.output, shape, few);
    if (!closest || gap(few) < gap(*closest)) closest = few;
    if (gap(few) <= kBatchTolerance) break;
    const double wanted = in_flight * many.entries_per_sync / few.entries_per_sync;
    in_flight = static_cast<uint32_t>(std::clamp<double>(wanted, groups, kAdjustedInFlightMax));
  }
  const double ratio = many.per_cpu_second / closest->per_cpu_second;
  comparison.output.object({{"bench", "groups"},
                            {"part", "scale_ratio"},
                            {"servers", comparison.options.servers},
                            {"yardstick_groups", groups},
                            {"ratio", ratio},
                            {"entries_per_sync", many.entries_per_sync},
                            {"yardstick_entries_per_sync", closest->entries_per_sync}});
  comparison.output.line(
      fmt::format("{} servers do {:.2f} times the creates of three with {}, at {:.1f} and {:.1f} "
                  "entries a sync",
                  comparison.options.servers, ratio, groups == 1 ? "one group" : "a group each",
                  many.entries_per_sync, closest->entries_per_sync));
  return {};
}

}  // namespace

Result<void> compare_server_counts(const Comparison& comparison) {
  TRY(many, measure_many_servers(comparison));
  TRY_VOID(compare_with_three(comparison, 1, many));
  return compare_with_three(comparison, kFewServers, many);
}

}  // namespace dogfs::tool
