#pragma once
// NetworkFixture: a secure cluster with the product's defaults on an emulated network, and a host
// for one client. This program runs on the servers' side, so it stores and verifies files without
// crossing the client's link. Owned by the benchmark; the destructor removes its processes and
// files. One thread.

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "tools/bench/data/pattern.h"
#include "tools/bench/workplace.h"
#include "tools/staging/staged_network.h"

namespace dogfs::tool {

class HeldSignals;

// The cost of one piece of work of the client.
struct TransferCost {
  double seconds = 0;
  DelayLine::Traffic traffic;
  double client_cpu_seconds = 0;  // CPU time of the commands, the gateway and the mount
  double servers_cpu_seconds = 0;
  double bench_cpu_seconds = 0;  // CPU time of the link emulator and the S3 and TCP load generators
  double machine_busy = 0;       // the share of all cores, other programs included
  uint64_t failed = 0;           // failed requests
  std::optional<Error> error;    // the first error
};

class NetworkFixture {
 public:
  static constexpr const char* kClientHost = "client-1";
  using Work = std::function<Result<void>()>;

  // Sets up the network and starts a cluster in `directory`, which must be new. Errors come from
  // StagedNetwork::make and bring_up.
  static Result<std::unique_ptr<NetworkFixture>> make(const std::filesystem::path& directory,
                                                      const sim::NetworkShape& shape,
                                                      HeldSignals& signals);

  const std::filesystem::path& directory() const { return place_.path(); }
  const LocalCluster& cluster() const { return cluster_; }
  const StagedNetwork& network() const { return *network_; }
  const Pattern& pattern() const { return pattern_; }
  // kUnavailable after SIGINT, SIGTERM or SIGHUP.
  Result<void> check_not_interrupted();

  // Both run a command in the calling thread's network namespace. Errors come from run_timed().
  Result<void> command(const std::vector<std::string>& words);
  Result<void> dogfs(std::vector<std::string> words);

  Result<void> on_client(const Work& work) const { return network_->within(kClientHost, work); }
  // Measures the work on the client's host. `agent` is the pid of its gateway or mount, if any.
  TransferCost measure(const Work& work, std::optional<int> agent = {});

 private:
  NetworkFixture(std::unique_ptr<StagedNetwork> network, Workplace place, LocalCluster cluster,
                 HeldSignals& signals);
  Result<void> start_servers();
  double servers_cpu_seconds() const;

  const std::unique_ptr<StagedNetwork> network_;
  const Workplace place_;
  LocalCluster cluster_;
  const Up up_;
  HeldSignals& signals_;
  const Pattern pattern_;
  double commands_cpu_seconds_ = 0;
};

}  // namespace dogfs::tool
