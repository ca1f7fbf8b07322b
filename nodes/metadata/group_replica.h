#pragma once
// GroupReplica: the parts of one group on one server above Raft: the leader's loops, the
// coordinator and participant of transactions, and the answers to clients and to other groups'
// leaders. Owned by the ReplicaRouter; one thread.

#include "core/proto/messages.h"
#include "nodes/metadata/leader/adoption.h"
#include "nodes/metadata/leader/append_tasks.h"
#include "nodes/metadata/leader/chunk_work.h"
#include "nodes/metadata/leader/deletion.h"
#include "nodes/metadata/leader/exports.h"
#include "nodes/metadata/leader/liveness.h"
#include "nodes/metadata/leader/orphans.h"
#include "nodes/metadata/leader/protection/link_charges.h"
#include "nodes/metadata/leader/protection/retention_dates.h"
#include "nodes/metadata/leader/repair.h"
#include "nodes/metadata/leader/rewriting/rewrites.h"
#include "nodes/metadata/leader/rewriting/tree_conversions.h"
#include "nodes/metadata/leader/rollback_guard.h"
#include "nodes/metadata/leader/shard_reports.h"
#include "nodes/metadata/leader/trash.h"
#include "nodes/metadata/leader/unreadable_files.h"
#include "nodes/metadata/metadata_node.h"
#include "nodes/metadata/partition/coordinator.h"
#include "nodes/metadata/partition/joint_reader.h"
#include "nodes/metadata/partition/participant.h"
#include "nodes/metadata/partition/read_server.h"
#include "nodes/metadata/requests/request_service.h"
#include "nodes/metadata/snapshots/held_blocks.h"
#include "nodes/metadata/snapshots/old_row_pruner.h"
#include "nodes/metadata/snapshots/schedules/snapshot_scheduler.h"
#include "nodes/metadata/snapshots/snapshot_calls.h"
#include "nodes/metadata/snapshots/snapshot_census.h"
#include "nodes/metadata/snapshots/snapshot_reader.h"
#include "nodes/metadata/snapshots/snapshot_server.h"
#include "nodes/metadata/snapshots/snapshot_taker.h"

namespace dogfs::proto {
class BlockRowsRequest;
class GroupRequest;
class MoveGroupRequest;
}  // namespace dogfs::proto

namespace dogfs::nodes {

class EncryptionKeyGuard;
class SlowLeaderDetector;

class GroupReplica {
 public:
  // The parts that all groups of a server share.
  struct Shared {
    Env& env;
    const MetadataNodeOptions& options;
    MetadataGroup& root;
    RaftPeers& peers;
    GroupDirectory& directory;
    EncryptionKeyGuard& keys;
    SlowLeaderDetector& pace;
    rpc::Client& rpc;
  };
  GroupReplica(const Shared& shared, MetadataGroup& group, MetadataState& state);

  // Runs the group's background loops until cancelled.
  Task<> run();

  // The group's status. Call it on the leader only.
  proto::GroupStatus status();
  Task<Result<std::string>> answer(proto::GroupRequest request);
  // Whether the request concerns a state that this replica has frozen. That needs no leadership.
  bool holds_export_of(const proto::GroupRequest& request) const;
  // Handles the root leader's reply to a status report. Not for the root group itself.
  void hear(const proto::GroupNews& news);

  MetadataGroup& group;
  RollbackGuard rollback;
  Liveness liveness;  // changes the states of servers only in the root group
  Expiry expiry;
  Deletion deletion;
  AppendTasks append_tasks;
  TreeConversions conversions;
  Rewrites rewrites;
  Orphans orphans;
  ShardReports reports;
  Adoption adoption;
  Repair repair;
  UnreadableFiles unreadable_files;
  Trash trash;
  LinkCharges link_charges;
  RetentionDates retention_dates;
  Exports exports;
  ChunkWork chunk_work;
  Participant participant;
  Coordinator coordinator;
  ReadServer read_server;
  JointReader reader;
  SnapshotCalls snapshot_calls;
  SnapshotReader snapshot_reader;
  SnapshotTaker snapshot_taker;
  SnapshotScheduler snapshot_scheduler;
  OldRowPruner old_row_pruner;
  HeldBlocks held_blocks;
  SnapshotCensus snapshot_census;
  SnapshotServer snapshot_server;
  RequestService requests;

 private:
  Task<> drive(Nursery& children);
  Task<> sync_with_root_group();
  Task<Result<std::string>> relayed_heartbeat(proto::HeartbeatRequest request);
  Task<Result<std::string>> block_rows(proto::BlockRowsRequest request);
  Task<Result<std::string>> move(proto::MoveGroupRequest request);
  Task<> hand_over(NodeId successor);
  Task<> hand_over_if_leaving(std::vector<raft::Member> staying);
  void describe_members(proto::GroupStatus& status) const;
  void describe_blocks(proto::GroupStatus& status) const;

  const Shared shared_;
  // Requests a second, measured over the last second or more.
  Instant counted_at_;
  uint64_t counted_ = 0;
  uint64_t load_ = 0;
  Term handover_term_;  // the term of this leader's last attempt to hand over
  Instant next_handover_;
};

}  // namespace dogfs::nodes
