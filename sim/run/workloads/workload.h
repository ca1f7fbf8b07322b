#pragma once
// The interface between a run and its workloads. A workload is anything that acts on the cluster or
// watches it: clients, an operator, an oracle. A WorkloadKind describes it, and makes a WorkloadRun
// for each run whose scenario asks for it. README.md says how to add a workload.
//
// The run owns its WorkloadRuns, which outlive all processes. No method waits: a method boots
// machines or sets a flag, and the run polls the matching predicate. One thread.

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "sim/check/floors.h"
#include "sim/check/mutant.h"
#include "sim/check/service/sample.h"
#include "sim/check/violation.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/cluster_sampler.h"
#include "sim/run/faults/injector.h"
#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/operation_log.h"

namespace dogfs::sim {

// The parts of a run that exist only in the simulator.
struct Simulation {
  World& world;
  Cluster& cluster;
  RaftWatch& watch;
  CensusTaker& census;
  ClusterSampler& lookout;
  Injector& injector;
};

// The parts of a run that every workload can use. Outlives the workloads.
struct RunContext {
  const Scenario& scenario;
  Machines& machines;
  Violations& violations;
  OperationLog& operations;
  const Simulation* simulation = nullptr;  // null when the servers are real
};

struct RunEvidence {
  bool verified = false;  // every workload has finished verify()
  // Null for real servers with several groups, whose logs have no common order.
  const std::vector<CommittedCommand>* commands = nullptr;
  const MergedLog* log = nullptr;  // null when the servers are real
};

// The methods are a workload's phases, in order. A run that hangs skips to find_violations().
class WorkloadRun {
 public:
  WorkloadRun() = default;
  WorkloadRun(const WorkloadRun&) = delete;
  WorkloadRun& operator=(const WorkloadRun&) = delete;
  virtual ~WorkloadRun() = default;

  // One workload after the other prepares the idle cluster.
  virtual void set_up() {}
  virtual bool is_set_up() const { return true; }
  // All workloads start together. No fault comes before all have started.
  virtual void start() {}
  virtual bool started() const { return true; }
  virtual void faults_begin() {}
  // Operators undo their changes. Like stop(), this may be called twice.
  virtual void faults_end() {}
  // True keeps the clients running beyond the scenario's `until`, for `expect.operations_min`.
  virtual bool lacks_operations() const { return false; }
  // Clients finish the operations in flight.
  virtual void stop() {}
  virtual bool ended() const { return true; }
  // The violation to report unless it disappears within `expect.heals_within`.
  virtual std::optional<Violation> unsettled() const { return std::nullopt; }
  // One workload after the other, in reverse order, reads its data from the healed cluster.
  virtual void verify() {}
  virtual bool verified() { return true; }
  virtual void find_violations(const RunEvidence&) {}
  virtual void count(Tally&) const {}

  // For a workload that reports from its own history instead of RunContext::operations.
  virtual void sample(std::vector<Sample>&) const {}
  virtual void record(Recording&) const {}
};

struct WorkloadKind {
  std::string_view name;  // the name in messages, such as "the mounts"
  bool (*is_in)(const Scenario&) = nullptr;
  std::unique_ptr<WorkloadRun> (*make)(const RunContext&) = nullptr;
  bool on_real_servers = false;  // the workload needs no RunContext::simulation
  std::string_view verifies = "its files were read";  // follows "waited in vain until" on timeout
  Duration verified_within = 240s;
  // Adds the workload to a randomised run, before security, groups and most faults are generated.
  // Fork the stream by a name of your own, so that other workloads keep their choices.
  void (*draw)(const Random&, Scenario&) = nullptr;
  // Reshapes the finished randomised run, for a workload that displaces others on some seeds.
  void (*redraw)(uint64_t seed, Scenario&) = nullptr;
  // Counters that every run reports, even a run without this workload.
  std::vector<std::string_view> figures = {};
  std::vector<Floor> floors = {};
  std::vector<FigureCeiling> ceilings = {};
  std::vector<std::vector<Mutant>> mutants = {};
};

// For WorkloadKind::make.
template <class Running>
std::unique_ptr<WorkloadRun> make_workload(const RunContext& run) {
  return std::make_unique<Running>(run);
}
// For WorkloadKind::is_in.
inline bool in_every_run(const Scenario&) { return true; }

}  // namespace dogfs::sim
