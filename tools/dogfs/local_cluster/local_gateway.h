#pragma once
// The gateway of a local cluster, in its directory "gateway": a process beside its servers, which
// starts and stops with them once there is one. Who calls holds no lock: one that runs is left
// alone.

#include <optional>
#include <string>

#include "core/base/error.h"
#include "tools/dogfs/local_cluster/local_cluster.h"
#include "tools/dogfs/local_cluster/root_key.h"

namespace dogfs::tool {

struct LocalGateway {
  Address address;
  RootKey::Pair key;
};

bool has_gateway(const LocalCluster& cluster);
// Starts it if it does not run, and waits until it serves. The first time it gets an address and a
// root key.
Result<LocalGateway> start_gateway(const LocalCluster& cluster);
// False: there was none to stop.
Result<bool> stop_gateway(const LocalCluster& cluster);
// A copy of a cluster's directory gets one of its own.
Result<void> forget_gateway(const std::filesystem::path& directory);

}  // namespace dogfs::tool
