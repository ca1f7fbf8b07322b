// Checks the cluster's space accounting against a recount at the end of every run.

#include "core/namespace/store/tables.h"
#include "sim/check/storage/ledger_recount.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {
namespace {

class SpaceWatch final : public WorkloadRun {
 public:
  explicit SpaceWatch(const RunContext& run) : run_(run) {}

  void find_violations(const RunEvidence&) override {
    const metadata::Tables& tables = run_.simulation->census.state().tables();
    recount_ = recount_ledger(tables);
    if (const std::string wrong = find_miscount(recount_, tables.local().space()); !wrong.empty())
      run_.violations.add(Oracle::kSpace, "{}", wrong);
  }
  void count(Tally& tally) const override {
    tally["ledgers_with_versions"] = recount_.version_bytes > 0 ? 1 : 0;
  }

 private:
  const RunContext& run_;
  LedgerRecount recount_;
};

}  // namespace

WorkloadKind space_watch_workload() {
  return {.name = "the sums of space",
          .is_in = in_every_run,
          .make = make_workload<SpaceWatch>,
          .floors = {{"ledgers_with_versions", 351}}};
}

}  // namespace dogfs::sim
