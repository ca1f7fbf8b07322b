#pragma once
// TrustStore: the state of trust in a metadata server's log. It keeps the server's own Trust in
// step with the log, and proposes changes on the leader. Owned by the metadata node; one thread.

#include <functional>
#include <optional>

#include "core/proto/messages.h"
#include "core/rpc/types.h"
#include "nodes/metadata/state/metadata_group.h"
#include "nodes/server/server_trust.h"

namespace dogfs::nodes {

class Liveness;

class TrustStore {
 public:
  // From now on, applies each change of trust in `state` to this server's own trust.
  TrustStore(Env& env, MetadataGroup& group, MetadataState& state, ServerTrust& own);
  ~TrustStore();
  TrustStore(const TrustStore&) = delete;
  TrustStore& operator=(const TrustStore&) = delete;

  const trust::State& state() const { return env_.trust()->state(); }
  ServerTrust& own() { return own_; }
  // Waits until state() has all acknowledged changes. Errors of RaftHost::read_barrier.
  Task<Result<void>> barrier();

  // Edits the trust state; called again after a concurrent change. After an error nothing changes.
  using Change = std::function<Result<void>(trust::State&)>;
  // Commits the change by at most one log entry. state() includes the change when this returns.
  Task<Result<void>> change(Change change);

  // A chunk server may speak only for its own node. kDenied; kPrecondition for a key that is no
  // node's yet.
  Result<void> check_sender(const rpc::Peer& peer, NodeId node) const;
  // Checks the sender of a registration. A new key may take over only an unresponsive node.
  Task<Result<void>> check_registration(rpc::Peer peer, proto::RegisterRequest request,
                                        Liveness& liveness);
  // Confirms the caller's key as the key of this node, if the caller has a pinned key.
  Task<Result<void>> confirm(trust::Principal server, NodeId node);
  Task<Result<void>> revoke(NodeId node);
  // Asks a server that has given up a disk to renew its key, because that disk still holds the key.
  Task<Result<void>> renew_after_lost_disk(proto::RegisterRequest request);

 private:
  void follow_log(bool is_newest);

  Env& env_;
  MetadataGroup& group_;
  MetadataState& log_;
  ServerTrust& own_;
  std::optional<uint64_t> followed_;  // Trust::generation() when the state last came from the log
};

}  // namespace dogfs::nodes
