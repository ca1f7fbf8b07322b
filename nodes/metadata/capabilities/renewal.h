#pragma once
// serve_renewals: the leader gives a user a new capability for a shard that is still being
// uploaded, for the shard's ticket. It costs no log entry.

#include "core/rpc/server.h"
#include "nodes/metadata/metadata_group.h"
#include "nodes/metadata/raft_peers.h"

namespace dogfs::nodes {

class Decider;

// The group and the peers outlive the server.
void serve_renewals(Env& env, MetadataGroup& group, Decider& decider, RaftPeers& peers,
                    rpc::Server& server);

}  // namespace dogfs::nodes
