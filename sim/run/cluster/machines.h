#pragma once
// Machines: the interface through which workloads add client machines and reach the cluster. A
// machine is a simulated host (cluster.h) or, with real servers, a task (tools/staging). So the
// same workloads and oracles serve both. Outlives the workloads; one thread.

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
  enum class Part : uint8_t { kClient, kUser, kGateway, kMount };  // kUser: an unprivileged client

  // Adds an unbooted machine that faults may hit. Returns its name, such as "client-3".
  virtual std::string add(Part part, Main main) = 0;
  // Adds an unbooted machine that is exempt from faults.
  virtual void add_checker(const std::string& name, Main main) = 0;
  // Boots the machine unless it is already running.
  virtual void boot(const std::string& name) = 0;
  // Like boot(), but safe to call from within a simulated process.
  virtual void boot_soon(const std::string& name) = 0;

  virtual Address gateway_address(const std::string& name) const = 0;
  virtual nodes::ClientOptions client_options() const = 0;
  // Returns a random stream that is derived from the run's seed.
  virtual Random random(std::string_view domain, uint64_t number) const = 0;
  // Returns the simulated cluster, or null when the servers are real.
  virtual Cluster* simulated() = 0;
};

}  // namespace dogfs::sim
