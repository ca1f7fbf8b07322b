#pragma once
// Asks the chunk servers themselves whether they run. The leader misses one only after some
// heartbeats, and a script that stops a server asks its next question sooner.

#include <vector>

#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/placement/cluster_map.h"
#include "core/rpc/client.h"

namespace dogfs::tool {

// The chunk servers that are live or draining in the map, and give no answer. All are asked at
// once.
Task<std::vector<NodeId>> probe_chunk_servers(Env& env, rpc::Client& connections,
                                              placement::ClusterMap map);

}  // namespace dogfs::tool
