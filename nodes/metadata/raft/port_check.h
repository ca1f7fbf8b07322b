#pragma once
// PortCheck: finds out whether this server's own port drops large packets. Raft does not notice
// that: heartbeats pass, and large requests never arrive. Echoes use connections of their own,
// because a dropped packet blocks its connection. Owned by a SlowLeaderDetector; one thread.

#include <set>

#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "core/rpc/client.h"
#include "nodes/metadata/raft/raft_server.h"

namespace dogfs::nodes {

class PortCheck {
 public:
  PortCheck(Env& env, RaftServer& raft) : env_(env), raft_(raft), echoes_(env, raft.identity()) {}

  // Drives the probe connections until cancelled.
  Task<> run() { return echoes_.run(); }

  // Returns the peers to which the path drops large packets (core/rpc/paths/path_verdict.h).
  Task<std::set<NodeId>> blocked_among(std::set<NodeId> peers);

 private:
  Task<> probe(NodeId peer, std::set<NodeId>& blocked);

  Env& env_;
  RaftServer& raft_;
  rpc::Client echoes_;
};

}  // namespace dogfs::nodes
