#pragma once
// ClusterJoining: servers of a local cluster that were started, until each of them takes part. A
// chunk server listens before the cluster has admitted it, and greets nobody until then; a metadata
// server until its data directory is open. Owned by the task that waits, which runs run() beside.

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
  // Asks those that did not take part yet, for a moment each; whether all do.
  Task<bool> done();
  // Whom done() still waits for; one of them at least, while it is false.
  const std::vector<LocalNode>& missing() const { return missing_; }

 private:
  rpc::Client rpc_;
  std::vector<LocalNode> missing_;
};

}  // namespace dogfs::tool
