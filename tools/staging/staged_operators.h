#pragma once
// StagedOperators: a scenario's operators (sim/run/workloads/operators/group_operator.h,
// server_operator.h), acting on real servers: they move leadership and members, split the metadata,
// and drain chunk servers, while clients work.

#include <set>
#include <string>

#include "core/env/env.h"
#include "core/env/task.h"
#include "sim/check/floors.h"
#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/groups/partition_operator.h"
#include "sim/run/workloads/operators/group_operator.h"
#include "sim/run/workloads/operators/server_operator.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

class StagedOperators {
 public:
  // All arguments must outlive this object. The caller runs `admin`.
  StagedOperators(Env& env, const sim::Scenario& scenario, const LocalCluster& cluster,
                  nodes::GroupAdmin& admin);

  // Performs the scenario's early group splits, before the first directories are created.
  Task<Result<bool>> prepare();
  // Runs operator actions as often as the scenario says. Returns some time after stop().
  Task<> work();
  void stop() { stopping_ = true; }
  // After work(): true when all but `excused` are members again, and every chunk server serves.
  Task<Result<bool>> bring_back(std::set<std::string> excused);
  void count(sim::Tally& tally) const;

 private:
  Env& env_;
  const sim::Scenario& scenario_;
  sim::OperatorCounts group_counts_;
  sim::ServerCounts server_counts_;
  sim::GroupOperator group_;
  sim::ServerOperator servers_;
  sim::PartitionOperator partition_;
  bool stopping_ = false;
};

}  // namespace dogfs::tool
