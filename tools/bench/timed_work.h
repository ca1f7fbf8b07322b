#pragma once
// TimedWork: real clients against a local cluster, each of which repeats an operation: it begins
// the next when the last has ended, or at a given rate. Blocks until all have ended, and returns
// the bytes moved and the latency of each operation. For benchmarks of the data path, where the
// client is part of what is measured.

#include <cstdint>
#include <functional>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "tools/client/profile.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs {
class Env;
}

namespace dogfs::nodes {
class Client;
}

namespace dogfs::tool {

struct Timed {
  double seconds = 0;
  uint64_t bytes = 0;                // file bytes transferred
  std::vector<double> latencies_us;  // of each operation
  uint64_t client_copied_bytes = 0;  // memory-to-memory copies
  uint64_t operations() const { return latencies_us.size(); }
  double mib() const;
  // The latency quantile, such as p99 for a `share` of 0.99. Returns 0 if no operation ran.
  double quantile_us(double share) const;
};

// One timed operation. Returns the file bytes transferred. `turn` counts a worker's operations.
using Operation =
    std::function<Task<Result<uint64_t>>(nodes::Client& client, uint32_t worker, uint64_t turn)>;

struct Effort {
  uint32_t clients = 1;
  bool together = false;  // the workers share one Client, like the threads of a program
  uint32_t programs = 1;  // with `together`: the number of shared Clients
  uint64_t turns = 0;     // operations per client; 0: as many as end within `seconds`
  double seconds = 0;
  // If nonzero, an open loop: operations begin at this rate regardless of those in flight, and are
  // timed from their scheduled start, so that a stall shows in the latencies.
  double per_second = 0;
  // Polled periodically; returning true ends the work.
  std::function<Task<bool>(Env& env, nodes::Client& client)> over = {};
  std::function<void()> at_end = {};  // called after the last operation, while the clients exist
  Operation beside = {};  // an untimed operation that one extra client repeats meanwhile
  std::optional<Profile> profile = {};  // absent: the profile in the cluster's directory
};

// The first failed operation ends the run. `signal` gets the interrupting signal, or 0.
Result<Timed> run_clients(const LocalCluster& cluster, const Effort& effort,
                          const Operation& operation, int& signal);

}  // namespace dogfs::tool
