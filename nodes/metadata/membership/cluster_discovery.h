#pragma once
// How a metadata server with an empty data directory finds its cluster. It serves at its address
// and waits until one of these happens:
//
// - The servers that it was told of name their cluster, and it joins that cluster.
// - An operator creates a cluster here (dogfs admin init).
// - It was told to bootstrap a cluster, and no other server contacts it for some seconds.
//
// The servers of an existing cluster keep calling this address if the directory was lost or its
// disk is not mounted. A member's greeting (member_greetings.h) names the other members, and this
// server joins them. After calls from any other server of a cluster it refuses to bootstrap.
//
// It refuses all other requests in a way that sends clients on to the next server.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/env/network.h"
#include "core/placement/policy.h"
#include "nodes/server/trust_options.h"

namespace dogfs::nodes {

struct DiscoveryOptions {
  NodeId node;
  Address listen;
  Address advertise;                             // the address at which others reach this server
  std::string directory = "the data directory";  // the directory's name in error messages
  std::vector<Address> others;                   // metadata servers, to be asked
  bool founds = false;  // bootstrap a cluster if no server knows this one; `others` is empty then
  ClusterId cluster;    // the id of the cluster to bootstrap; 0: a random id
  std::function<void()> listening = [] {};  // called once the server is listening
  std::string name{};                       // this server's name, for its certificate
  TrustOptions trust{};
};

struct DiscoveryResult {
  ClusterId cluster;
  bool founds = false;                      // this server bootstraps the cluster, alone
  std::vector<Address> others;              // metadata servers that were not known before
  std::optional<placement::Policy> policy;  // the new cluster's policy, if an operator set it
};

// Waits as long as it takes. kExists, kPrecondition: this server was told to bootstrap a cluster,
// but an existing cluster knows it. kExists, too: the address is in use.
Task<Result<DiscoveryResult>> find_entry(Env& env, DiscoveryOptions options);

}  // namespace dogfs::nodes
