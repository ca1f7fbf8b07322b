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
  std::optional<sim::Scenario> scenario = {};  // from as_served()
  WallTime date = {};
  std::string bucket = {};  // a bucket to create before the faults begin
  bool record = false;
  std::string replay = {};  // the command that repeats the run
  sim::EndpointOptions endpoint = {};
};

// The cluster and the faults of a scenario. The gateway suffers the faults of its clients, mounts
// and gateways. kInvalid: the cluster has a version that the gateway cannot serve.
Result<sim::Scenario> as_served(sim::Scenario scenario);

class ServedCluster {
 public:
  // Throws Failure.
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
  std::optional<sim::Endpoint> endpoint_;  // ends first, so that nothing runs the world any more
};

}  // namespace dogfs::tool
