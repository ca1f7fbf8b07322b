// Makes the trials of accounts in the randomised runs that have users.

#include "sim/run/workloads/accounts/account_trials.h"

namespace dogfs::sim {
namespace {

class AccountLoad final : public WorkloadRun {
 public:
  explicit AccountLoad(const RunContext& run) : run_(run) {}

  void verify() override {
    boot_operator(run_.machines, "account-operator",
                  [this](OperatorClients clients) { return make_trials(clients); });
  }
  bool verified() override { return verified_; }
  void count(Tally& tally) const override {
    for (const auto& [figure, times] : met_) tally[figure] += times;
  }

 private:
  Task<> make_trials(OperatorClients clients) {
    const AccountTrialParts parts{run_, clients, met_};
    try_sessions(parts);
    co_await try_administration(parts);
    if (run_.simulation->cluster.keyring().history().required_since > 0)
      co_await try_mode_allow(parts);
    verified_ = true;
  }

  const RunContext& run_;
  Tally met_;
  bool verified_ = false;
};

bool has_account_trials(const Scenario& scenario) {
  const bool has_users =
      scenario.objects.clients > 0 || scenario.cluster.security != Security::kOff;
  return has_users && scenario.within_budget && scenario.expect.durable;
}

}  // namespace

WorkloadKind accounts_workload() {
  return {.name = "the trials of accounts",
          .is_in = has_account_trials,
          .make = make_workload<AccountLoad>,
          .verifies = "the trials of accounts had ended",
          .floors = {{"accounts.sessions", 290, 8},
                     {"accounts.returns_to_allow", 172},
                     {"accounts.refusals", 290, 3}}};
}

}  // namespace dogfs::sim
