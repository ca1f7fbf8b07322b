#include "sim/run/workloads/groups/random_targeted_faults.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "sim/run/workloads/groups/partition_operator.h"

namespace dogfs::sim {
namespace {

constexpr Duration kAimsFrom = 3s;
// Faults that wait for a split are armed by this time, since splits come in the first seconds.
constexpr Duration kSplitsAwaitedUntil = 5s;

class TargetedFaultGenerator {
 public:
  TargetedFaultGenerator(Random random, Scenario& scenario)
      : random_(random), scenario_(scenario), latest_(scenario.faults_until - 3s) {}

  void transactions() {
    for (uint64_t i = random_.below(6); i > 0; --i)
      aim(one_of(
              {FaultStep::kLock, FaultStep::kProposal, FaultStep::kDecision, FaultStep::kUnlock}),
          latest_);
  }
  void elections() {
    for (uint64_t i = random_.below(4); i > 0; --i)
      aim(one_of({FaultStep::kGroupElection, FaultStep::kFirstCommit}), latest_);
  }
  void splits() {
    for (uint64_t i = random_.between(2, 3); i > 0; --i)
      aim(one_of({FaultStep::kSplit, FaultStep::kConfirmation}), kSplitsAwaitedUntil);
  }
  void moves() {
    for (uint64_t i = random_.between(3, 5); i > 0; --i)
      aim(one_of({FaultStep::kJoint, FaultStep::kFinal}), latest_ / 2);
  }
  // The coordinator dies when its followers have a decision and do not know that it is committed.
  // The disk of its successor hangs, so participants ask a leader that has not applied its log.
  void slow_takeovers() {
    for (uint64_t i = random_.between(1, 3); i > 0; --i) {
      const Duration at = between(kAimsFrom, latest_);
      add(at, FaultKind::kKill, "step:leader", between(2s, 3s)).after = {
          {FaultStep::kProposal, between(100us, 500us)}};
      Fault& stall = add(at, FaultKind::kDiskStall, "step:leader", between(300ms, 700ms));
      stall.after = {{FaultStep::kTakeover, 0us}};
      stall.exempt = true;
    }
  }
  // Keeps a server down long enough for a RemovalTestCase.
  void long_absence() {
    add(between(latest_ / 3, latest_ - 3s), FaultKind::kKill, "group:leader", between(5s, 6s));
  }

 private:
  template <class T>
  T one_of(std::initializer_list<T> choices) {
    return choices.begin()[random_.below(choices.size())];
  }
  Duration between(Duration low, Duration high) {
    const auto micros = [](Duration time) { return static_cast<uint64_t>(time / 1us); };
    return std::chrono::microseconds(random_.between(micros(low), micros(high)));
  }
  Fault& add(Duration at, FaultKind kind, std::string_view victim, Duration lasts) {
    return scenario_.faults.emplace_back(Fault{
        .at = at, .kind = kind, .victim = std::string(victim), .peer = {}, .duration = lasts});
  }
  void aim(FaultStep step, Duration latest) {
    const Duration at = between(kAimsFrom, latest);
    const FaultKind kind = one_of({FaultKind::kKill, FaultKind::kPowerLoss, FaultKind::kPause,
                                   FaultKind::kPartition, FaultKind::kDiskSlow});
    const auto victim = one_of<std::string_view>(
        {"step:leader", "step:leader", "step:coordinator", "step:coordinator", "step:follower"});
    Fault& fault = add(at, kind, victim, between(300ms, 5s));
    if (kind == FaultKind::kDiskSlow) fault.amount = random_.between(20, 60);
    fault.after = {{step, random_.chance(1, 3) ? Duration() : between(0us, 3ms)}};
  }

  Random random_;
  Scenario& scenario_;
  const Duration latest_;
};

}  // namespace

void generate_targeted_faults(Random random, Scenario& scenario) {
  const ClusterShape& shape = scenario.cluster;
  if (shape.groups.count == 1) return;
  Mix& mix = scenario.workload.front().mix;
  mix.rename = std::max(mix.rename, 3U);
  mix.copy = std::max(mix.copy, 2U);

  const bool has_spare_server = shape.metadata > PartitionOperator::kVoters;
  TargetedFaultGenerator draw(random.fork("faults"), scenario);
  draw.transactions();
  draw.elections();
  if (!shape.groups.early) draw.splits();
  if (shape.groups.moves && has_spare_server) draw.moves();
  if (shape.metadata >= PartitionOperator::kVoters && random.chance(1, 2)) draw.slow_takeovers();
  if (has_spare_server) draw.long_absence();
}

}  // namespace dogfs::sim
