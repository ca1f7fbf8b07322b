#include "sim/run/runner/overload/random_storm.h"

#include <chrono>

#include <fmt/format.h>

#include "core/base/random.h"

namespace dogfs::sim {
namespace {

// Slow processors keep the number of operations, and so the cost of a run, small.
constexpr uint32_t kStormSlowdown = 50;
// The cluster's maximum puts per second under this load. README.md tells how it was measured.
constexpr uint32_t kStormCapacity = 360;
constexpr Duration kStormBaselineMedianMax = 20ms;
constexpr Duration kStormBegins = 5s;
// The time for clients to adapt to an overload: they learn the servers' capacity from refusals.
constexpr Duration kSurgeSettlesWithin = 3s;
constexpr Duration kStormEndsWithin = 10s;

Workload storm_load(uint64_t clients, uint64_t rate, Duration from, Duration until) {
  Workload load;
  load.clients = static_cast<uint32_t>(clients);
  load.rate = static_cast<uint32_t>(rate);
  load.from = from;
  load.until = until;
  load.mix = {.put = 1};
  load.size_min = load.size_max = 64;
  load.paths = 2;
  return load;
}

void generate_surge(Random& random, Scenario& scenario) {
  scenario.workload.push_back(storm_load(random.between(16, 24), uint64_t{3} * kStormCapacity,
                                         kStormBegins, scenario.faults_until));
  scenario.expect.service.push_back({.from = kStormBegins + kSurgeSettlesWithin,
                                     .until = scenario.faults_until,
                                     .rate_min = kStormCapacity * 7 / 10});
  scenario.expect.elections_max = 1;
}

void generate_storm_fault(Random& random, Scenario& scenario) {
  const bool pause = random.chance(1, 2);
  scenario.faults.push_back({.at = kStormBegins,
                             .kind = pause ? FaultKind::kPause : FaultKind::kSlowProcessor,
                             .victim = random.chance(1, 2) ? "metadata:all" : "metadata:leader",
                             .peer = {},
                             .amount = pause ? 0 : random.between(3, 10),
                             .duration = scenario.faults_until - kStormBegins});
}

}  // namespace

Scenario generate_storm_scenario(uint64_t seed) {
  Random random = Random(seed).fork("storm");
  Scenario scenario;
  scenario.name = fmt::format("seed {}", seed);
  scenario.cluster.chunk = 3;
  scenario.cluster.policy = "rep-3";
  scenario.cluster.processor_slowdown = kStormSlowdown;
  scenario.cluster.tick = 50ms;  // slow processors make heartbeats costly, too
  const bool surge = seed / 20 % 2 == 0;
  scenario.faults_until =
      kStormBegins + std::chrono::milliseconds(random.between(surge ? 7000 : 1000, 8000));
  scenario.until = scenario.faults_until + kStormEndsWithin + 2s;
  scenario.workload.push_back(
      storm_load(8, kStormCapacity * random.between(10, 30) / 100, 0s, scenario.until));
  scenario.expect.service.push_back({.from = scenario.faults_until + kStormEndsWithin,
                                     .median_max = kStormBaselineMedianMax,
                                     .refused_max = 0,
                                     .unknown_max = 0});
  surge ? generate_surge(random, scenario) : generate_storm_fault(random, scenario);
  return scenario;
}

}  // namespace dogfs::sim
