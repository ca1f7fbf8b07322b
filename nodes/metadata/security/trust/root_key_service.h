#pragma once
// RootKeyService: the leader's part in replacing the root key. It changes the root keys in the
// state of trust, and remembers which gateway has lately announced which key, and whether it
// reaches the chunk servers. Owned by the metadata
// node; one thread.

#include <map>
#include <vector>

#include "core/rpc/server.h"
#include "nodes/metadata/raft/raft_peers.h"
#include "nodes/metadata/security/trust/trust_store.h"

namespace dogfs::proto {
class RootKeyRequest;
class RootKeyReply;
}  // namespace dogfs::proto

namespace dogfs::nodes {

class RootKeyService {
 public:
  RootKeyService(Env& env, MetadataGroup& group, const RaftPeers& peers, TrustStore& book)
      : env_(env), group_(group), peers_(peers), book_(book) {}

  void register_with(rpc::Server& server);
  // The running gateways that reach no chunk server.
  std::vector<Address> cut_off_gateways() const;

 private:
  struct Announcement {
    crypto::Key key{};
    Instant heard;
    bool cut_off = false;
  };

  Task<Result<rpc::Reply>> answer(rpc::Call call);
  Result<void> decide(const trust::Principal& caller, const proto::RootKeyRequest& request,
                      trust::State& state) const;
  void listen(const rpc::Peer& peer, const proto::RootKeyRequest& request);
  void advise_on_unreachable_gateways(proto::RootKeyReply& reply) const;
  void report(bool with_gateways, proto::RootKeyReply& reply) const;

  Env& env_;
  MetadataGroup& group_;
  const RaftPeers& peers_;
  TrustStore& book_;
  std::map<Address, Announcement> gateways_;
  Term term_;  // the term for which listens_since_ was set
  Instant listens_since_;
};

}  // namespace dogfs::nodes
