#pragma once
// ChunkCallService: what any metadata server of a partitioned cluster does for chunk servers. It
// exchanges work and compares shard reports for the groups that this server leads, and gathers
// keep-alive pulses for the root group's leader. It answers only while that leader's last status
// reply is recent, since the trust and the rollback guard are the root group's. partition/README.md
// has the protocol. Owned by the metadata node; one thread.

#include <map>
#include <memory>

#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/proto/messages.h"
#include "core/rpc/server.h"
#include "nodes/metadata/relay/heartbeat_order.h"

namespace dogfs::proto {
struct ChunkServerBriefing;
struct LeaderTable;
struct Pulse;
}  // namespace dogfs::proto

namespace dogfs::nodes {

class ReplicaRouter;
class TrustStore;

class ChunkCallService {
 public:
  ChunkCallService(Env& env, ReplicaRouter& groups, const TrustStore& trust);
  ~ChunkCallService();
  ChunkCallService(const ChunkCallService&) = delete;
  ChunkCallService& operator=(const ChunkCallService&) = delete;

  void register_with(rpc::Server& server);

 private:
  struct Gathered {
    Instant at;
    bool serves_clients = false;
    bool sent = false;
  };

  void tell(proto::GroupNews& news);
  void hear(const proto::GroupNews& news);
  Task<Result<rpc::Reply>> answer(rpc::Call call);
  Result<void> check_caller(const rpc::Peer& peer, const proto::ChunkCall& request) const;
  Result<rpc::Reply> gather(NodeId node, const proto::Pulse& pulse);
  Task<Result<rpc::Reply>> exchange_work(proto::HeartbeatRequest request);
  Task<Result<rpc::Reply>> compare_page(proto::ShardReportRequest page);

  Env& env_;
  ReplicaRouter& groups_;
  const TrustStore& trust_;
  HeartbeatOrder order_;
  std::unique_ptr<proto::ChunkServerBriefing> status_reply_;
  Instant asked_at_;    // when the last status report was sent
  Instant briefed_at_;  // when the status report that `status_reply_` answers was sent
  std::unique_ptr<proto::LeaderTable> leaders_;
  std::map<NodeId, Gathered> pulses_;  // keep-alives held until the root group's leader has them
};

}  // namespace dogfs::nodes
