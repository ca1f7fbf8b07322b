#pragma once
// AdmissionWatch: after operators' steps, probes whether the cluster still admits servers and
// users. A probe runs in a branch: a copy of the whole run (RunOptions::branch), in which the
// faults end and the workloads stand still. The branch is then discarded, so the run and its other
// oracles never meet the newcomers. Owned by a run or a drill.

#include <functional>
#include <set>

#include "sim/run/cluster/operator_step.h"
#include "sim/run/runner/run.h"

namespace dogfs::sim {

class AdmissionWatch {
 public:
  // The references must outlive this object. `heal` is called in each branch.
  AdmissionWatch(
      Cluster& cluster, const RaftWatch& watch, const RunOptions& options, Violations& violations,
      std::function<void()> heal = [] {});

  // Probes after the steps that the cluster is told of, and after the faults that stand for steps.
  void follow(Injector& injector);
  // Probes at once. Call between two events.
  void probe_after(OperatorStep step);
  // Probes for the steps that still wait. Call between two events.
  void probe();
  // Adds "admission_probes", and "admission_after.KIND" for each kind of step.
  void count(Tally& tally) const;

 private:
  void note(OperatorStep step);
  RunResult probe_in_branch(bool traced);

  Cluster& cluster_;
  World& world_;
  const RaftWatch& watch_;
  const RunOptions& options_;
  Violations& violations_;
  const std::function<void()> heal_;
  std::set<OperatorStep> waiting_;
  std::set<OperatorStep> seen_;
  Tally tally_;
};

}  // namespace dogfs::sim
