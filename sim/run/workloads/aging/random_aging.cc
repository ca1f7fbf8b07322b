#include "sim/run/workloads/aging/random_aging.h"

#include <chrono>
#include <iterator>

#include <fmt/format.h>

#include "core/base/random.h"
#include "sim/run/faults/random_faults.h"

namespace dogfs::sim {

Scenario generate_aging_scenario(uint64_t seed) {
  Random random = Random(seed).fork("aging");
  const auto number = [&](uint32_t least, uint32_t most) {
    return static_cast<uint32_t>(random.between(least, most));
  };
  Scenario scenario;
  scenario.name = fmt::format("seed {}", seed);
  scenario.within_budget = true;
  scenario.faults_until = scenario.until = 30s;
  ClusterShape& shape = scenario.cluster;
  shape.pack = true;
  shape.policy = random.chance(1, 2) ? "rs-2-2" : "rep-3";
  shape.newcomers = number(0, 2);
  shape.newcomers_at = generate_duration(random, 5s, 20s);
  const uint64_t turn = seed / 40;
  if (turn % 2 == 1) {
    shape.groups.count = number(2, 3);
    shape.groups.early = random.chance(1, 2);
  }
  Aging& aging = scenario.aging;
  aging.files = number(120, 240);
  aging.size_min = random.chance(1, 2) ? 1 : 8 << 10;
  aging.size_max = uint64_t{16} << number(10, 11);
  aging.months = number(3, 5);
  aging.churn_percent = number(10, 40);
  if (random.chance(1, 2)) aging.trash = std::chrono::days(number(1, 40));
  aging.snapshots = turn % 4 == 3 ? 0 : 2;
  aging.services = turn % 3 != 1;
  // Any two consecutive aging runs together cover full disks and a conversion.
  if (turn % 5 != 4) aging.full_in = number(1, aging.months);
  if (turn % 3 != 2) {
    aging.policy = random.chance(3, 4) ? "rs-4-2" : "rs-3-3";
    aging.policy_in = number(1, aging.months);
  }
  scenario.workload.push_back({.until = scenario.until,
                               .clients = 1,
                               .mix = {.put = 3, .get = 3, .remove = 1, .copy = 1, .truncate = 1},
                               .size_max = 16 << 10});
  constexpr FaultKind kKinds[] = {FaultKind::kKill, FaultKind::kPowerLoss, FaultKind::kPartition};
  for (Duration at = kFaultsFrom;
       (at += generate_duration(random, 1s, 9s)) < scenario.faults_until;)
    scenario.faults.push_back({.at = at,
                               .kind = kKinds[random.below(std::size(kKinds))],
                               .victim = random.chance(1, 3) ? "metadata:leader" : "chunk:any",
                               .duration = generate_duration(random, 200ms, 4s)});
  return scenario;
}

}  // namespace dogfs::sim
