#pragma once
// How the messages of a cluster with many chunk servers spread over its metadata servers. The
// product's servers run in the simulator, with the product's intervals for heartbeats and reports.
// Meanwhile programs store and remove files, and the shards of some dead servers are rebuilt.
//
// A message is one write to a connection, counted at its sender and at its receiver.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"

namespace dogfs::sim {

struct TrafficShape {
  uint32_t metadata = 12;
  uint32_t chunk = 500;  // at least kTrafficChunkServersMin
  uint32_t groups = 64;
  std::optional<uint32_t> cluster_version = {};  // absent for the newest version
  uint64_t seed = 1;
};

inline constexpr uint32_t kTrafficChunkServersMin = 10;
// The measured time. It includes a full heartbeat of each chunk server, not only the short
// keep-alives (nodes/chunk/keep_alive_pulses.h).
inline constexpr Duration kTrafficMeasured = std::chrono::seconds(15);

struct TrafficMeasurements {
  struct Server {
    std::string name;
    bool leads_root = false;
    uint64_t messages = 0;
    uint64_t with_chunk_servers = 0;  // the part of `messages` exchanged with chunk servers
  };
  std::vector<Server> servers;
  uint64_t puts = 0;
  uint64_t shards_deleted = 0;
  uint64_t repair_bytes = 0;  // bytes sent between chunk servers

  // The messages of the busiest server, as a multiple of the mean.
  double busiest_ratio() const;
};

// Returns kCorrupt if a Raft oracle fired, or the cluster could not be set up.
Result<TrafficMeasurements> measure_traffic(const TrafficShape& shape);

}  // namespace dogfs::sim
