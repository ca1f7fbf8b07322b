#pragma once
// The gateway of a local cluster, in its directory "gateway": a process beside its servers, which
// starts and stops with them after its first start. Callers hold no lock: a running gateway is left
// alone.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "tools/dogfs/local_cluster/local_cluster.h"
#include "tools/dogfs/local_cluster/root_key.h"

namespace dogfs::tool {

// The gateway's name in commands that take the name of a server.
inline constexpr std::string_view kGatewayName = "gateway";

struct LocalGateway {
  Address address;
  RootKey::KeyPair key;
};

struct GatewayState {
  std::optional<int> pid;          // set if the gateway is running
  std::optional<Address> address;  // none before its first start, also in a copied cluster
  bool listens = false;
};

bool has_gateway(const LocalCluster& cluster);
ServerProcess gateway_process(const LocalCluster& cluster);
// None if the cluster has no gateway.
std::optional<GatewayState> gateway_state(const LocalCluster& cluster);
// Starts the gateway if it does not run, and waits until it serves. The first time it gets an
// address and a root key. A `port` replaces the stored port, but 0 only asks for a free port if
// none is kept. kPrecondition: the gateway runs on another port. kExists: the port is taken.
// `everywhere`: from now on it listens on all IPv4 addresses of the machine.
Result<LocalGateway> start_gateway(const LocalCluster& cluster, std::optional<uint16_t> port = {},
                                   bool everywhere = false);
// Returns false if no gateway was running.
Result<bool> stop_gateway(const LocalCluster& cluster);
// Detaches a copied cluster directory from the original's gateway, so that it gets its own.
Result<void> forget_gateway(const std::filesystem::path& directory);

}  // namespace dogfs::tool
