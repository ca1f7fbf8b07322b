#include "sim/run/runner/service/random_outage.h"

#include <chrono>
#include <iterator>
#include <string_view>

#include <fmt/format.h>

#include "core/base/random.h"
#include "core/placement/policy.h"

namespace dogfs::sim {
namespace {

constexpr Duration kOutageBegins = 5s;
constexpr Duration kOutageEnds = 22s;
constexpr Duration kOutagePauseMax = 10s;

// Adds two writers and a reader. Most files predate the outage, so reads must decode lost shards.
void generate_outage_clients(Random& random, Scenario& scenario) {
  Workload load{.until = kOutageBegins,
                .clients = 1,
                .mix = {.put = 1},
                .size_min = 8 << 10,
                .size_max = 32 << 10,
                .paths = 60,
                .think = 20ms};
  scenario.workload.push_back(load);
  load.until = scenario.until;
  load.mix = {.get = 1};
  load.think = 30ms;
  scenario.workload.push_back(load);
  load.mix = {.put = 1};
  load.paths = 12;
  load.think = 80ms;
  scenario.workload.push_back(load);
  if (random.chance(1, 2))
    scenario.objects = {.clients = 1, .steady = true, .until = scenario.until};
  else
    scenario.appending = {.clients = 1, .until = scenario.until};
}

}  // namespace

Scenario generate_outage_scenario(uint64_t seed) {
  constexpr std::string_view kPolicies[] = {"rs-2-1", "rs-2-1", "rs-4-2", "rs-6-3"};
  constexpr FaultKind kDeaths[] = {FaultKind::kKill, FaultKind::kPowerLoss, FaultKind::kPause};
  Random random = Random(seed).fork("outage");
  Scenario scenario;
  scenario.name = fmt::format("seed {}", seed);
  scenario.faults_until = kOutageEnds;
  scenario.until = kOutageEnds + 2s;
  ClusterShape& shape = scenario.cluster;
  shape.policy = kPolicies[random.below(std::size(kPolicies))];
  const placement::Policy policy = *placement::Policy::parse(shape.policy);
  shape.chunk = policy.width();
  shape.deletion_grace = 10s;
  if (random.chance(1, 3)) shape.security = Security::kRequired;
  if (random.chance(1, 3)) {
    shape.groups.count = 2;
    shape.groups.early = true;
  }
  generate_outage_clients(random, scenario);
  shape.pack = policy.parity_shards() == 1 && random.chance(1, 3);
  const Duration at = kOutageBegins + std::chrono::milliseconds(random.below(1000));
  const uint64_t first = random.below(shape.chunk);
  for (uint32_t i = 0; i < policy.parity_shards(); ++i)
    scenario.faults.push_back({.at = at,
                               .kind = kDeaths[random.below(std::size(kDeaths))],
                               .victim = fmt::format("chunk-{}", (first + i) % shape.chunk + 1),
                               .duration = kOutageEnds - at});
  ServiceLimit& limit = scenario.expect.service.emplace_back();
  limit.fault_at = at;
  limit.pause_max = kOutagePauseMax;
  limit.refused_max = limit.unknown_max = 0;
  limit.excuses_open_blocks = policy.parity_shards() > 1;
  return scenario;
}

}  // namespace dogfs::sim
