#pragma once
// The resource usage of a local cluster's servers: CPU time as the kernel counts it, and the
// figures that they write to their usage files on SIGUSR1 (tools/dogfs/server/server_commands.cc).

#include <cstdint>
#include <vector>

#include <sys/types.h>

#include "core/base/error.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

struct ServerFigures {
  double cpu_us = 0;
  uint64_t syncs = 0;
  double longest_turn_us = 0;  // the longest event-loop turn of any server since the last report
};

// The resource usage of one metadata server or chunk server.
struct NodeFigures {
  pid_t pid = 0;
  bool metadata = false;
  double cpu_us = 0;
  uint64_t syncs = 0;
  uint64_t copied_bytes = 0;       // memory-to-memory copies
  uint64_t peak_memory_bytes = 0;  // resident, since forget_peak()
};

// The resource usage of each running server. kDeadline if a server does not answer.
Result<std::vector<NodeFigures>> all_figures(const LocalCluster& cluster);
// The total resource usage of the metadata servers. kDeadline if a server does not answer.
Result<ServerFigures> metadata_figures(const LocalCluster& cluster);
// The total CPU time of these processes, in microseconds.
double cpu_us_of(const std::vector<pid_t>& pids);

}  // namespace dogfs::tool
