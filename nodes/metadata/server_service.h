#pragma once
// ServerService: the leader's answers to operators about chunk servers. It says whether servers may
// stop, drains or removes them, and accepts a rollback. Draining is a state in the cluster map, on
// which leader/repair.h acts, so it continues under the next leader. Owned by the metadata node;
// one thread.

#include <map>
#include <set>
#include <string>

#include "core/repair/drain_plan.h"
#include "core/repair/rows.h"
#include "core/repair/stop.h"
#include "core/rpc/server.h"
#include "nodes/metadata/raft/raft_peers.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::proto {
class ChangeServersRequest;
}

namespace dogfs::nodes {

class Liveness;
class OtherGroups;
class Repair;
class RollbackGuard;
class ShardReports;
class TrustStore;

class ServerService {
 public:
  ServerService(Env& env, MetadataGroup& group, RaftPeers& peers, Liveness& liveness,
                ShardReports& reports, const Repair& repair, RollbackGuard& rollback,
                TrustStore& trust, OtherGroups& others)
      : env_(env),
        group_(group),
        peers_(peers),
        liveness_(liveness),
        reports_(reports),
        repair_(repair),
        rollback_(rollback),
        trust_(trust),
        others_(others) {}

  void register_with(rpc::Server& server);
  // Visits the blocks of all groups. Returns kUnavailable if a group does not answer.
  Task<Result<void>> visit_blocks(repair::VisitBlock add);

 private:
  struct ServerImpact {
    repair::StopEffect stop;
    repair::DrainPlan drain;
  };

  Task<Result<rpc::Reply>> change(rpc::Call call);
  Result<std::set<NodeId>> find(const proto::ChangeServersRequest& request) const;
  repair::UnresponsiveServers silence() const;
  Task<Result<void>> scan_blocks(ServerImpact& outlook);
  Result<void> check_empty(const ServerImpact& outlook) const;
  std::string refusal_reason(const ServerImpact& outlook) const;
  Result<void> check_remove(const repair::StopEffect& effect, bool lost) const;
  Task<Result<void>> set_state(std::set<NodeId> servers, placement::NodeState state);
  rpc::Reply answer(const ServerImpact& outlook) const;

  Env& env_;
  MetadataGroup& group_;
  RaftPeers& peers_;
  Liveness& liveness_;
  ShardReports& reports_;
  const Repair& repair_;
  RollbackGuard& rollback_;
  TrustStore& trust_;
  OtherGroups& others_;
};

}  // namespace dogfs::nodes
