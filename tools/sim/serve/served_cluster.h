#pragma once
// ServedCluster: one run of `dogfs sim serve`: a simulated cluster, its faults, and an endpoint.
// The faults are those of a scenario, or are generated from the seed without end.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "tools/harness/endpoint/endpoint.h"
#include "tools/sim/serve/endless_faults.h"
#include "tools/sim/serve/fault_encounters.h"

namespace dogfs::tool {

struct ServedRun {
  uint64_t seed = 0;
  std::optional<sim::Scenario> scenario = {};  // from as_served(); absent: random faults
  WallTime date = {};
  std::string bucket = {};  // a bucket to create before the faults begin
  bool record = false;
  std::string replay = {};  // the command that repeats the run
  sim::EndpointOptions endpoint = {};
};

// Reduces a scenario to its cluster and faults, and redirects faults of clients, mounts and
// gateways to the one gateway. kInvalid if the gateway does not support the cluster's version.
Result<sim::Scenario> as_served(sim::Scenario scenario);

class ServedCluster {
 public:
  // Starts the simulated cluster and its HTTP endpoint. Throws Failure on an error.
  explicit ServedCluster(ServedRun run);

  sim::Stage& stage() { return *stage_; }
  sim::Endpoint& endpoint() { return *endpoint_; }
  // Faults and failed requests since the last call, each with its simulated time.
  std::vector<std::string> take_events();
  std::vector<FaultEncounter> faults_met();
  // The scenario's faults that have not begun: their time has not come, or they have no victim
  // here.
  std::vector<std::string> faults_not_injected();

 private:
  void begin_faults(bool drawn);
  void note(const std::string& text);

  std::shared_ptr<sim::Stage> stage_;
  std::vector<std::string> events_;
  FaultEncounters encounters_;
  std::optional<EndlessFaults> endless_;
  // Destroyed first, since its thread drives the simulation.
  std::optional<sim::Endpoint> endpoint_;
};

}  // namespace dogfs::tool
