// A simulated operator who changes the size limit for inline files under faults, so that clients
// with different limits work side by side. In randomised runs the placement strategy changes, too.

#include <algorithm>
#include <array>

#include "core/base/limits.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/faults/random_faults.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

class InlineOperator final : public WorkloadRun {
 public:
  explicit InlineOperator(const RunContext& run)
      : machines_(run.machines), scenario_(run.scenario), errors_(run.errors) {}

  void faults_begin() override {
    boot_operator(machines_, "inline-operator",
                  [this](OperatorClients clients) { return keep_changing(clients); });
  }
  void count(Tally& tally) const override {
    tally["inline_size_lowered"] = lowered_;
    tally["inline_size_raised"] = raised_;
  }

 private:
  Task<> keep_changing(OperatorClients clients) {
    using enum placement::StrategyKind;
    constexpr std::array<uint32_t, 6> kSizes = {0, 64, 512, 4096, 16384, limits::kInlineBytesMax};
    // Runs with concatenations never exceed the initial limit, which the linearizability check
    // assumes.
    const bool joins = std::ranges::any_of(
        scenario_.workload, [](const Workload& load) { return load.mix.concatenate > 0; });
    const uint32_t most = joins ? scenario_.cluster.inline_bytes : limits::kInlineBytesMax;
    Random random = machines_.random("inline sizes", 0);
    uint32_t present = scenario_.cluster.inline_bytes;
    while (machines_.now() + scenario_.inline_every < Instant(scenario_.faults_until)) {
      co_await clients.env.sleep(scenario_.inline_every);
      if (scenario_.within_budget && random.chance(1, 3))
        (void)co_await errors_.watch(
            "a new strategy",
            clients.client.set_strategy(random.chance(1, 2) ? kFirstHealthy : kWeightedSpread));
      const uint32_t bytes = std::min(most, kSizes.at(random.below(kSizes.size())));
      if (!co_await errors_.watch("a new inline size", clients.client.set_inline_bytes(bytes)))
        continue;
      lowered_ += bytes < present ? 1 : 0;
      raised_ += bytes > present ? 1 : 0;
      present = bytes;
      if (Cluster* cluster = machines_.simulated()) cluster->note_step(OperatorStep::kSettings);
    }
    if (!scenario_.within_budget) co_return;
    // The healed cluster must spread the shards that first-healthy has crowded together.
    while (!co_await errors_.watch("the default strategy",
                                   clients.client.set_strategy(kWeightedSpread)))
      co_await clients.env.sleep(1s);
  }

  Machines& machines_;
  const Scenario& scenario_;
  ErrorJudge& errors_;
  uint64_t lowered_ = 0;
  uint64_t raised_ = 0;
};

void generate_inline_changes(Random random, Scenario& scenario) {
  scenario.inline_every = generate_duration(random, 1s, 5s);
}

}  // namespace

WorkloadKind inline_size_workload() {
  return {.name = "the changes of the inline size",
          .is_in = [](const Scenario& scenario) { return scenario.inline_every > 0s; },
          .make = make_workload<InlineOperator>,
          .draw = generate_inline_changes,
          .weight = 4,
          .figures = {"inline_size_lowered", "inline_size_raised"},
          .floors = {{"inline_size_lowered", 50}, {"inline_size_raised", 53}}};
}

}  // namespace dogfs::sim
