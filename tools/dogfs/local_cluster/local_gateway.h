#pragma once
// The gateway of a local cluster, in its directory "gateway": a process beside its servers, which
// starts and stops with them once there is one. Who calls holds no lock: one that runs is left
// alone.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "tools/dogfs/local_cluster/local_cluster.h"
#include "tools/dogfs/local_cluster/root_key.h"

namespace dogfs::tool {

// In commands that take the name of a server.
inline constexpr std::string_view kGatewayName = "gateway";

struct LocalGateway {
  Address address;
  RootKey::Pair key;
};

struct GatewayState {
  std::optional<int> pid;          // when it runs
  std::optional<Address> address;  // none before its first start, also in a copied cluster
  bool listens = false;
};

bool has_gateway(const LocalCluster& cluster);
ServerProcess gateway_process(const LocalCluster& cluster);
// None if the cluster has no gateway.
std::optional<GatewayState> gateway_state(const LocalCluster& cluster);
// Starts it if it does not run, and waits until it serves. The first time it gets an address and a
// root key. A `port` replaces the kept one, but 0 only asks for a free port if none is kept.
// kPrecondition: the gateway runs on another port. kExists: the port is taken.
// `everywhere`: from now on it listens on all IPv4 addresses of the machine.
Result<LocalGateway> start_gateway(const LocalCluster& cluster, std::optional<uint16_t> port = {},
                                   bool everywhere = false);
// False: there was none to stop.
Result<bool> stop_gateway(const LocalCluster& cluster);
// A copy of a cluster's directory gets one of its own.
Result<void> forget_gateway(const std::filesystem::path& directory);

}  // namespace dogfs::tool
