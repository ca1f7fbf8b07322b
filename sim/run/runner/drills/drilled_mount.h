#pragma once
// DrilledMount: a machine with a mount and a native client, which keep running while a drill works
// on the cluster. The drill gives it one job at a time, from outside the simulation. It must
// outlive the jobs, and the DrillFixture must outlive it.

#include <functional>
#include <optional>
#include <string>

#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/workloads/mounts/kernel.h"

namespace dogfs::sim {

class DrilledMount {
 public:
  // Without a `user` the machine has the root key.
  DrilledMount(Cluster& cluster, mount::MountOptions options, std::optional<std::string> user);
  DrilledMount(const DrilledMount&) = delete;
  DrilledMount& operator=(const DrilledMount&) = delete;

  const std::string& name() const { return host_.name(); }
  // These two are for jobs.
  posix::Kernel& kernel() const { return *kernel_; }
  nodes::Client& client() const { return *client_; }

  using Job = std::function<Task<>()>;
  void begin(Job job) { job_ = std::move(job); }
  // Runs the simulation until the job has ended. False: it does not end.
  bool finish();

 private:
  Task<> run(OperatorClients clients, nodes::ClientOptions of_client, mount::MountOptions options);
  Task<> perform_jobs(Env& env);

  Host& host_;
  posix::Kernel* kernel_ = nullptr;
  nodes::Client* client_ = nullptr;
  Job job_;
};

}  // namespace dogfs::sim
