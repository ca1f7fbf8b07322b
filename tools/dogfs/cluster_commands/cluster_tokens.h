#pragma once
// Join tokens for the servers of a secure local cluster: `cluster up` and `cluster start` fetch
// them as an operator would, and leave each in its server's directory.

#include <set>
#include <string>
#include <vector>

#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

// Whether the cluster is secure, and this server has neither a certificate nor the recovery file.
bool needs_token(const LocalCluster& cluster, const LocalNode& node);

// Returns the servers whose key was revoked, or whose certificate authority was retired. Empty for
// an unsecured cluster; a secure cluster needs a leader.
Result<std::set<std::string>> locked_out_servers(const LocalCluster& cluster,
                                                 const std::vector<LocalNode>& nodes);

// Writes a token for each of these servers that needs one, or whose key the leader does not take.
// Needs a leader.
Result<void> hand_out_tokens(const LocalCluster& cluster, const std::vector<LocalNode>& nodes);

}  // namespace dogfs::tool
