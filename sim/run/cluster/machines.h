#pragma once
// Machines: where the clients of a run live, and how they reach their cluster. In the simulator
// each is a host (cluster.h). Beside real servers each is a task of one process (tools/staging). So
// the same loads and oracles serve both worlds. Outlives the loads; one thread.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "core/base/random.h"
#include "core/env/task.h"
#include "nodes/client/client.h"
#include "sim/world/run_clock.h"

namespace dogfs::sim {

class Cluster;

class Machines : public RunClock {
 public:
  using Main = std::function<Task<>(Env&)>;
  enum class Part : uint8_t { kClient, kUser, kGateway, kMount };  // a user may have fewer rights

  // A machine that faults may strike, not yet booted. Returns its name: "client-3", "mount-1".
  virtual std::string add(Part part, Main main) = 0;
  // The same for a machine that no fault strikes.
  virtual void add_checker(const std::string& name, Main main) = 0;
  // Unless it runs.
  virtual void boot(const std::string& name) = 0;
  // The same from within a process.
  virtual void boot_soon(const std::string& name) = 0;

  virtual Address gateway_address(const std::string& name) const = 0;
  virtual nodes::ClientOptions client_options() const = 0;
  // A stream of the run's seed.
  virtual Random random(std::string_view domain, uint64_t number) const = 0;
  // Null beside real servers.
  virtual Cluster* simulated() = 0;
};

}  // namespace dogfs::sim
