#pragma once
// The two forms of proto::MetadataReply: what the leader answers, and, from a server that does not
// lead, where the leader is. Pure; every service of a metadata server answers by them.
// The client's side is nodes/transport/metadata_calls.h.

#include <string_view>

#include "core/raft/core.h"
#include "core/rpc/server.h"
#include "nodes/metadata/raft/raft_peers.h"

namespace dogfs::proto {
class MetadataReply;
}

namespace dogfs::nodes {

// `body` is the answer itself, as of the state with everything up to `index`.
rpc::Reply leader_reply(LogIndex index, std::string_view body);
// The same with further fields, which `head` has beside the index.
rpc::Reply leader_reply(const proto::MetadataReply& head, std::string_view body);

// For who came to a server that does not lead.
rpc::Reply redirection(const raft::Core& core, const RaftPeers& peers);
rpc::Reply redirection(NodeId leader, const RaftPeers& peers);
// Adds to a redirect the incarnation that this server knows.
rpc::Reply with_incarnation(rpc::Reply redirect, Incarnation incarnation);

}  // namespace dogfs::nodes
