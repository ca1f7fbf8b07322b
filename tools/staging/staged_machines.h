#pragma once
// StagedMachines: runs the simulator's client and gateway machines (sim/run/cluster/machines.h)
// against real servers. Each is a task of this process, on a ClientMachine. Gateways listen in the
// emulated network.

#include <map>
#include <memory>
#include <string>

#include "core/env/nursery.h"
#include "sim/run/cluster/machines.h"
#include "tools/staging/staged_network.h"

namespace dogfs::tool {

class StagedMachines final : public sim::Machines {
 public:
  // The clock and the network outlive this.
  StagedMachines(const sim::RunClock& clock, const StagedNetwork& network,
                 nodes::ClientOptions options, Random random);
  ~StagedMachines() override;

  // Sets the task group that runs the machines and bounds their lifetime. Call it before any boots.
  void run_in(Env& env, Nursery& tasks) {
    env_ = &env;
    tasks_ = &tasks;
  }

  Instant now() const override { return clock_.now(); }
  std::string add(Part part, Main main) override;
  void add_checker(const std::string& name, Main main) override;
  void boot(const std::string& name) override;
  void boot_soon(const std::string& name) override { boot(name); }
  Address gateway_address(const std::string& name) const override;
  nodes::ClientOptions client_options() const override { return options_; }
  Random random(std::string_view domain, uint64_t number) const override {
    return random_.fork(domain, number);
  }
  sim::Cluster* simulated() override { return nullptr; }

 private:
  struct Machine;

  const sim::RunClock& clock_;
  const StagedNetwork& network_;
  const nodes::ClientOptions options_;
  const Random random_;
  uint32_t clients_ = 0;
  uint32_t mounts_ = 0;
  Env* env_ = nullptr;
  Nursery* tasks_ = nullptr;
  std::map<std::string, std::unique_ptr<Machine>> machines_;
};

}  // namespace dogfs::tool
