#pragma once
// PartitionLoad: the host of a run's PartitionOperator. A run with one group has no such host.
// Beside the operator it takes the exports of the ExportWatch, runs a
// RemovalTrial, and upgrades an old cluster. Owned by the run, outlives the process. The run and
// the task talk through plain flags.

#include <cstdint>
#include <functional>
#include <utility>

#include "core/env/task.h"
#include "sim/check/floors.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/groups/removal_trial.h"
#include "sim/run/workloads/status/export_watch.h"
#include "sim/run/workloads/status/status_watch.h"

namespace dogfs::sim {

class World;

class PartitionLoad {
 public:
  // `splits` as of PartitionOperator.
  PartitionLoad(World& world, Cluster& cluster, const RaftWatch& watch, Violations& violations,
                std::function<void()> splits, ExportWatch& exports)
      : world_(world),
        cluster_(cluster),
        plan_(cluster.shape().groups),
        splits_(std::move(splits)),
        removals_(cluster, watch, violations),
        exports_(exports) {}

  // Boots the operator, who makes the early splits.
  void set_up();
  bool is_set_up() const { return !plan_.early || plan_.count == 1 || set_up_; }
  void start() { started_ = true; }
  void stop() { stopping_ = true; }
  bool ended() const { return plan_.count == 1 || ended_; }
  bool awaits_upgrade() const { return plan_.upgrade_at && !upgraded_; }
  void count(Tally& tally) const;

 private:
  Task<> operate(Desk desk);
  Task<> upgrade(Desk desk);

  World& world_;
  Cluster& cluster_;
  const Partitioning plan_;
  const std::function<void()> splits_;
  RemovalTrial removals_;
  ExportWatch& exports_;
  bool set_up_ = false;
  bool started_ = false;
  bool stopping_ = false;
  bool ended_ = false;
  bool upgraded_ = false;
  uint64_t moves_ = 0;
};

}  // namespace dogfs::sim
