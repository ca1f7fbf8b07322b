#pragma once
// Asks the chunk servers themselves whether they run, and whether they know of losses that the
// leader has not recorded. The leader learns both only after some heartbeats, and a script that
// stops a server or finds damage asks its next question sooner.

#include <set>

#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/placement/cluster_map.h"
#include "core/rpc/client.h"

namespace dogfs::nodes {

// Chunk servers by their answer to the probe. An older build that answers is in none of the sets.
struct ProbeResults {
  std::set<NodeId> silent;
  std::set<NodeId> unchecked;
  std::set<NodeId> checked;  // every loss that these servers knew of is in the log
};

// Probes all live or draining chunk servers of the map concurrently.
Task<ProbeResults> probe_chunk_servers(Env& env, rpc::Client& connections,
                                       placement::ClusterMap map);

}  // namespace dogfs::nodes
