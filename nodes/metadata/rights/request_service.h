#pragma once
// RequestService: the commands and queries of clients and chunk servers. Each is judged by the
// Gatekeeper, and its answer gets keys and capabilities. Owned by the metadata node, which
// registers it with its rpc server; one thread.

#include <memory>

#include "core/rpc/server.h"
#include "nodes/metadata/metadata_group.h"
#include "nodes/metadata/raft_peers.h"
#include "nodes/metadata/rights/gatekeeper.h"

namespace dogfs::nodes {

class Expiry;
class KeyKeeper;
class RollbackGuard;

class RequestService {
 public:
  struct Parts {
    Env& env;
    MetadataGroup& group;
    RaftPeers& peers;
    Expiry& expiry;
    RollbackGuard& rollback;
    KeyKeeper& keys;
    rights::UserDirectory& users;
  };
  explicit RequestService(const Parts& parts)
      : parts_(parts), gatekeeper_(parts.env, parts.group.state(), parts.users) {}

  void register_with(rpc::Server& server);

 private:
  struct Execution;
  using Pending = std::unique_ptr<Execution>;
  void execute(Pending pending);
  void execute_when_current(Pending pending);
  Result<void> check_possible(const metadata::Command& command) const;
  Result<void> judge(Execution& execution);
  void propose(Pending pending);
  void finish(Pending pending, const Committed& committed);

  void query(rpc::Call call, rpc::Responder respond);
  Task<Result<rpc::Reply>> stale_query(rpc::Call call);
  Result<rpc::Reply> answer(rpc::Peer& peer, metadata::Question& question);

  rpc::Reply redirect() const;
  Result<rpc::Reply> redirect_or(Error error) const;
  Result<void> check_founded() const;

  const Parts parts_;
  rights::Gatekeeper gatekeeper_;
};

}  // namespace dogfs::nodes
