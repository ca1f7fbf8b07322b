#include "sim/run/groups/drawn_groups.h"

#include <iterator>

namespace dogfs::sim {

void draw_groups(Random random, Scenario& scenario) {
  if (scenario.cluster.version || !random.chance(1, 2)) return;
  const auto milliseconds = [&random](uint64_t low, uint64_t high) {
    return std::chrono::milliseconds(random.between(low, high));
  };
  Partitioning& groups = scenario.cluster.groups;
  groups.count = static_cast<uint32_t>(random.between(2, 4));
  groups.early = random.chance(1, 2);
  groups.moves = random.chance(2, 3);
  groups.automatic = random.chance(1, 4);
  groups.every = milliseconds(1000, 5000);
  groups.stripe_names = random.between(2, 8);
  groups.split_rows = random.between(150, 400);

  constexpr FaultKind kFalls[] = {FaultKind::kKill, FaultKind::kPowerLoss, FaultKind::kPause,
                                  FaultKind::kPartition};
  constexpr std::optional<Duration> Fault::* kSteps[] = {&Fault::after_lock, &Fault::after_decision,
                                                         &Fault::after_unlock};
  const auto latest = static_cast<uint64_t>(to_ms(scenario.faults_until - 3s));
  for (uint64_t i = random.below(8); i > 0; --i) {
    Fault fault{.at = milliseconds(3000, latest),
                .kind = kFalls[random.below(std::size(kFalls))],
                .victim = "group:leader",
                .peer = {},
                .duration = milliseconds(300, 5000)};
    if (random.chance(3, 4)) {
      const auto step = kSteps[random.below(std::size(kSteps))];
      fault.*step = std::chrono::microseconds(random.below(3000));
    }
    scenario.faults.push_back(std::move(fault));
  }
}

}  // namespace dogfs::sim
