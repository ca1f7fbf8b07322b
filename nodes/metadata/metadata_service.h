#pragma once
// MetadataService: the status, exports, and the calls of chunk servers about themselves. It checks
// what came in, asks the group, and turns answers into messages. Owned by the metadata node, which
// registers it with its rpc server; one thread.

#include <map>
#include <set>

#include "core/proto/cluster_codec.h"
#include "core/rpc/server.h"
#include "nodes/metadata/append_tasks.h"
#include "nodes/metadata/compaction.h"
#include "nodes/metadata/deletion.h"
#include "nodes/metadata/exports.h"
#include "nodes/metadata/liveness.h"
#include "nodes/metadata/metadata_group.h"
#include "nodes/metadata/raft_peers.h"
#include "nodes/metadata/repair.h"

namespace dogfs::proto {
class HeartbeatReply;
class HeartbeatRequest;
class MemberStatus;
class MetadataStatusReply;
}  // namespace dogfs::proto

namespace dogfs::nodes {

class Adoption;
class MemoryWatch;
class RollbackGuard;
class ShardReports;
class TrustBook;
class UnreadableFiles;

class MetadataService {
 public:
  struct Parts {
    Env& env;
    MetadataGroup& group;
    RaftPeers& peers;
    Liveness& liveness;
    Deletion& deletion;
    AppendTasks& append_tasks;
    Compaction& compaction;
    Exports& exports;
    Repair& repair;
    Strays& strays;
    ShardReports& reports;
    Adoption& adoption;
    const UnreadableFiles& unreadable_files;
    RollbackGuard& rollback;
    TrustBook& trust;
    const MemoryWatch& memory;
  };
  MetadataService(ClusterId cluster, const Parts& parts) : cluster_(cluster), parts_(parts) {}

  void register_with(rpc::Server& server);

 private:
  Task<Result<rpc::Reply>> status(rpc::Call call);
  Task<Result<rpc::Reply>> export_rows(rpc::Call call);
  Task<Result<rpc::Reply>> register_node(rpc::Call call);
  Task<Result<rpc::Reply>> heartbeat(rpc::Call call);
  Task<Result<rpc::Reply>> shard_report(rpc::Call call);
  Task<bool> record_deleted(metadata::AckDeleted deleted);
  void note(const placement::Node& node, const proto::HeartbeatRequest& request);
  void add_work(NodeId node, proto::HeartbeatReply& reply);
  void add_orders(NodeId node, proto::HeartbeatReply& reply) const;

  rpc::Reply redirect() const;
  void describe(const raft::Member& member, proto::MemberStatus& row) const;
  void describe_disks(proto::MetadataStatusReply& reply) const;
  // How many of the verdicts need not be told again.
  Task<size_t> record_verdicts(NodeId node, std::vector<metadata::ShardVerdict> verdicts);

  const ClusterId cluster_;
  const Parts parts_;
  std::map<NodeId, proto::DiskReports> disks_;  // as each server said last
  std::set<NodeId> verdicts_in_doubt_;          // servers whose last verdicts were not confirmed
};

}  // namespace dogfs::nodes
