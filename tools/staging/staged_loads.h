#pragma once
// StagedLoads: the clients of appends, of objects and of open files beside real servers. They are
// the simulator's own loads, with its oracles, on StagedMachines.

#include <vector>

#include "sim/check/service/sample.h"
#include "sim/run/workloads/appends/append_load.h"
#include "sim/run/workloads/objects/object_load.h"
#include "sim/run/workloads/reads/read_load.h"
#include "tools/staging/staged_machines.h"

namespace dogfs::tool {

class StagedLoads {
 public:
  // The clock, the network and the violations outlive it.
  StagedLoads(const sim::RunClock& clock, const StagedNetwork& network,
              const sim::Scenario& scenario, const nodes::ClientOptions& options, Random random,
              sim::Violations& violations);

  // Returns when their clients run, as tasks of the nursery.
  Task<Result<bool>> start(Env& env, Nursery& tasks);
  // Returns when their last operations have ended.
  Task<Result<bool>> stop(Env& env);
  // The cluster has healed: everything is read.
  Task<Result<bool>> verify(Env& env);

  void judge();
  void count(sim::Tally& tally) const;
  void record(sim::Recording& recording) const;
  void sample(std::vector<sim::Sample>& samples) const;

 private:
  const sim::Scenario scenario_;
  sim::Violations& violations_;
  StagedMachines machines_;
  sim::AppendLoad appends_;
  sim::ObjectLoad objects_;
  sim::ReadLoad reads_;
};

}  // namespace dogfs::tool
