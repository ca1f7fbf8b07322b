#pragma once
// Finds out whether data can pass between this machine and the servers. The verdict on each path
// is that of core/rpc/paths/path_verdict.h.

#include <vector>

#include "core/env/env.h"
#include "core/placement/cluster_map.h"
#include "nodes/client/group_admin.h"
#include "nodes/health/paths/data_path.h"

namespace dogfs::nodes {

// Returns a path in the state kUnknown for each server that is not gone.
std::vector<DataPath> paths_in(const placement::ClusterMap& map);

// Probes each network path, and returns the paths with `state` filled in.
Task<std::vector<DataPath>> probe_paths(Env& env, GroupAdmin& admin, std::vector<DataPath> paths);

// Lets each chunk server probe a few others, and returns the paths with `unreached_peers` filled
// in. Asks nobody while a chunk server fails from here, since its peers would only say the same.
Task<std::vector<DataPath>> probe_peer_paths(Env& env, GroupAdmin& admin,
                                             std::vector<DataPath> paths);

}  // namespace dogfs::nodes
