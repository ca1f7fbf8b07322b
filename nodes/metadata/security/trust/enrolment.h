#pragma once
// Enrolment: the leader's answers to servers that ask for a certificate or for the state of trust,
// and its loop: it raises the epoch of capabilities, forgets old tokens, and revokes the keys of
// metadata servers that have left. Owned by the metadata node; one thread.

#include <map>

#include "core/rpc/server.h"
#include "nodes/metadata/raft/raft_peers.h"
#include "nodes/metadata/security/trust/key_checks.h"
#include "nodes/metadata/security/trust/trust_store.h"

namespace dogfs::proto {
class EnrolRequest;
}

namespace dogfs::nodes {

class Enrolment {
 public:
  Enrolment(Env& env, MetadataGroup& group, const RaftPeers& peers, TrustStore& book,
            KeyChecks& checks, Duration capability_period)
      : env_(env),
        group_(group),
        peers_(peers),
        book_(book),
        checks_(checks),
        period_(capability_period) {}

  void register_with(rpc::Server& server);
  Task<> run();

  // Whether the server has told this leader that it has saved the present state of trust.
  bool is_current(NodeId node) const;
  // Whether the node is a member of the root group, or a chunk server that is not gone.
  bool is_member(const placement::Node& node) const;

 private:
  Task<Result<rpc::Reply>> enrol(rpc::Call call);
  Task<Result<rpc::Reply>> fetch(rpc::Call call);
  Result<void> pin(trust::State& state, const crypto::Key& shown, const crypto::Key& key,
                   const proto::EnrolRequest& request);
  Result<rpc::Reply> certificate_of(const crypto::Key& key) const;
  bool is_in_map(trust::Role role, NodeId node, StoreId store) const;
  bool is_only_member(NodeId node, StoreId store) const;
  std::vector<NodeId> removed_with_keys(const trust::State& state) const;
  void revoke_removed(trust::State& state) const;
  Duration overdue(const crypto::Key& digest, const trust::Token& token);
  bool is_forgotten(const crypto::Key& digest, const trust::Token& token);
  Task<Result<void>> maintain_enrolments();

  Env& env_;
  MetadataGroup& group_;
  const RaftPeers& peers_;
  TrustStore& book_;
  KeyChecks& checks_;
  const Duration period_;
  std::map<NodeId, uint64_t> stamps_;  // identifies the trust state that each server has saved
  std::map<crypto::Key, Instant> known_tokens_;  // when this server first saw each token
  uint64_t epoch_ = 0;
  Instant epoch_since_;
};

}  // namespace dogfs::nodes
