#pragma once
// StagedClients: what the clients of a scenario ask of real servers, all in this process, and the
// history of it: what sim/run/workloads/files/load.h is in the simulated world.

#include <cstdint>
#include <vector>

#include "core/base/random.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/nursery.h"
#include "nodes/client/client.h"
#include "sim/check/durability.h"
#include "sim/check/final_tree.h"
#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/files/checker.h"
#include "sim/run/workloads/files/user.h"
#include "sim/world/run_clock.h"
#include "tools/staging/staged_network.h"

namespace dogfs::tool {

class StagedClients {
 public:
  // All but the last outlive it.
  StagedClients(const sim::RunClock& clock, const StagedNetwork& network,
                const sim::Scenario& scenario, const nodes::ClientOptions& options, Random random);

  Task<Result<bool>> set_up(Env& env, nodes::Client& client);
  // Each with connections of its own. Returns when the load is over and stop() was called.
  Task<Result<bool>> work(Env& env);
  void stop() { stopping_ = true; }
  // The cluster has healed: everything must work, and be there.
  Task<Result<bool>> verify(Env& env, nodes::Client& client);

  const sim::Record& record() const { return record_; }
  const sim::FinalReads& final_reads() const { return final_reads_; }
  const sim::FinalTree& final_tree() const { return final_tree_; }
  bool verified() const { return verified_; }

 private:
  Task<> run_client(Env& process, sim::Workload load, uint32_t number);
  Task<> run_lanes(Env& env, nodes::Client& client, sim::Workload load, uint32_t number);
  Task<> run_lane(Env& env, nodes::Client& client, sim::Workload load, uint32_t number,
                  Random random);

  const sim::RunClock& clock_;
  const StagedNetwork& network_;
  const sim::Scenario& scenario_;
  const nodes::ClientOptions& options_;
  const Random random_;
  sim::Record record_;
  sim::FinalReads final_reads_;
  sim::FinalTree final_tree_;
  bool stopping_ = false;
  bool verified_ = false;
};

}  // namespace dogfs::tool
