#pragma once
// ClusterJoining: tracks newly started servers of a local cluster until each has joined. A chunk
// server listens, but completes no handshake, until the cluster has admitted it; a metadata server,
// until its data directory is open. Owned by the waiting task, which also runs run().

#include <string>
#include <vector>

#include "core/rpc/client.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

class ClusterJoining {
 public:
  ClusterJoining(Env& env, const LocalCluster& cluster, std::vector<LocalNode> started);

  // Keeps the connections; ends only by cancellation.
  Task<> run() { return rpc_.run(); }
  // Briefly polls each server that has not joined yet. Returns whether all have joined.
  Task<bool> done();
  // The servers that have not joined yet; never empty while done() returns false.
  const std::vector<LocalNode>& missing() const { return missing_; }

 private:
  rpc::Client rpc_;
  std::vector<LocalNode> missing_;
};

}  // namespace dogfs::tool
