#pragma once
// The leader's answers about HTTPS (core/trust/https_authority.h): certificates for gateways, and
// the authorities for their clients. Nothing is stored. One thread.

#include "core/rpc/server.h"
#include "nodes/metadata/raft/raft_peers.h"
#include "nodes/metadata/security/trust/trust_store.h"

namespace dogfs::nodes {

// All these references must outlive the rpc server.
struct HttpsServiceParts {
  Env& env;
  MetadataGroup& group;
  const RaftPeers& peers;
  TrustStore& book;
};
void register_https_service(rpc::Server& server, const HttpsServiceParts& parts);

}  // namespace dogfs::nodes
