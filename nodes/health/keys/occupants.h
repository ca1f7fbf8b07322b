#pragma once
// Finds out whether each server's address leads to that server, with a certificate that this
// machine accepts. It judges the handshakes of the path probes, so a healthy cluster and a silent
// address cost no traffic.

#include <vector>

#include "core/env/env.h"
#include "core/rpc/client.h"
#include "nodes/health/paths/data_path.h"

namespace dogfs::nodes {

// Returns the paths with `occupant` filled in. `probes` has made the connections of probe_paths().
Task<std::vector<DataPath>> identify_occupants(Env& env, rpc::Client& probes,
                                               std::vector<DataPath> paths);

}  // namespace dogfs::nodes
