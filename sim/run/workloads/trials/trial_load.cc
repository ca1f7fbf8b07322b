// Makes the direct trials at the end of every randomised run.

#include "sim/run/workloads/trials/trials.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

constexpr int kRoundsOfTrial = 4;  // a round of all trials takes 3 ms

struct DirectTrial {
  std::string_view name;
  Result<> (*make)(Random&, Tally&);
  Oracle oracle;
};
constexpr DirectTrial kDirectTrials[] = {
    {"lock ranges", try_lock_ranges, Oracle::kPosixModel},
    {"the trash", try_trash, Oracle::kFileRules},
    {"quotas", try_quotas, Oracle::kFileRules},
    {"listings", try_bucket_listings, Oracle::kS3Model},
    {"events", try_bucket_events, Oracle::kEvents},
};

class TrialLoad final : public WorkloadRun {
 public:
  explicit TrialLoad(const RunContext& run) : run_(run) {}

  void find_violations(const RunEvidence&) override {
    for (const DirectTrial& trial : kDirectTrials) {
      Random random = run_.machines.random(trial.name, 0);
      Result<> agreed;
      for (int round = 0; round < kRoundsOfTrial && agreed; ++round)
        agreed = trial.make(random, met_);
      if (!agreed)
        run_.violations.add(trial.oracle, "a trial of {}: {}", trial.name, agreed.error().message);
    }
  }
  void count(Tally& tally) const override {
    for (const auto& [figure, times] : met_) tally[figure] += times;
  }

 private:
  const RunContext& run_;
  Tally met_;
};

}  // namespace

WorkloadKind trials_workload() {
  return {.name = "the direct trials",
          .is_in = [](const Scenario& scenario) { return scenario.within_budget; },
          .make = make_workload<TrialLoad>,
          .floors = {{"trials.events", 635, 100},
                     {"trials.quota_refusals", 635, 10},
                     {"trials.partial_expiries", 527, 2},
                     {"trials.plain_moves_refused", 539, 2},
                     {"trials.locks", 635, 200},
                     {"trials.continued_pages", 631, 40}}};
}

}  // namespace dogfs::sim
