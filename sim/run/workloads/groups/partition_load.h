#pragma once
// PartitionLoad: the workload that splits and moves metadata groups (PartitionOperator), tries
// unsafe server removals (RemovalTestCase), and upgrades an old cluster. Owned by the run, and
// outlives its process, which the run controls through plain flags.

#include <cstdint>
#include <functional>
#include <utility>

#include "core/env/task.h"
#include "sim/run/workloads/groups/removal_test_case.h"
#include "sim/run/workloads/status/status_watch.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

class PartitionLoad final : public WorkloadRun {
 public:
  explicit PartitionLoad(const RunContext& run)
      : world_(run.simulation->world),
        cluster_(run.simulation->cluster),
        errors_(run.errors),
        plan_(run.scenario.cluster.groups),
        splits_([&run] { run.simulation->injector.note_by_hand(); }),
        removals_(cluster_, run.simulation->watch, run.violations) {}

  // Boots the operator. With Partitioning::early, it splits the metadata before clients start.
  void set_up() override;
  bool is_set_up() const override { return !plan_.early || set_up_; }
  void faults_begin() override { started_ = true; }
  void faults_end() override { stopping_ = true; }
  bool ended() const override { return ended_; }
  void count(Tally& tally) const override;

 private:
  Task<> run_operator(OperatorClients clients);
  Task<> upgrade(OperatorClients clients);

  World& world_;
  Cluster& cluster_;
  ErrorJudge& errors_;
  const Partitioning plan_;
  const std::function<void()> splits_;
  RemovalTestCase removals_;
  bool set_up_ = false;
  bool started_ = false;
  bool stopping_ = false;
  bool ended_ = false;
  bool upgraded_ = false;
  uint64_t moves_ = 0;
};

}  // namespace dogfs::sim
