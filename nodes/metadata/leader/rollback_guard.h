#pragma once
// RollbackGuard: detects that the metadata went back in time, as when the machines of all metadata
// servers are restored from snapshots. Such a log would give out block numbers again, and order
// newer shards deleted.
//
// Chunk servers supply the evidence. Each has blocks, and remembers the furthest committed log
// position that a leader told it. A position that this log lacks, or a block number or node id that
// it never gave out, proves a rollback. The proof goes into the log, so that it holds for the next
// leader and is gone when the current disks are put back. From then on the cluster is read-only and
// deletes nothing, until an operator accepts the loss.
//
// A server that has never followed another leader may have been restored a moment ago. As leader it
// gives out no block and orders no deletion before it has heard the live chunk servers, unless it
// saw the leader before it give out blocks. Owned by the GroupReplica, which runs run(); one
// thread.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

// What a chunk server has seen of the log.
struct SeenLogPosition {
  NodeId node;
  Incarnation incarnation;  // the incarnation of `furthest`; 0: no position is remembered
  raft::LogPosition furthest;
  std::vector<BlockId> blocks;  // some of the server's blocks
};

class RollbackGuard {
 public:
  RollbackGuard(Env& env, MetadataGroup& group) : env_(env), group_(group) {}

  // Watches until this server has followed another leader, which has then checked for a rollback.
  Task<> run();

  // On the leader: checks a chunk server's log position for a rollback. An error means that this
  // server may no longer lead, and the chunk server must get no orders.
  Task<Result<void>> hear(SeenLogPosition testimony);
  // Notes a heartbeat, after hear(). `report_due`: the shard report may bring more evidence.
  void heard_heartbeat(NodeId node, bool report_due);

  // A server with empty directories has joined, so it has no log position to wait for.
  void joined(NodeId node) { heard_out_.insert(node); }
  // Whether the leader still waits for this chunk server's last seen log position.
  bool awaits(NodeId node) const { return !followed_ && !heard_out_.contains(node); }
  bool has_heard_everybody() const { return has_heard_all(placement::NodeState::kDraining); }

  // Describes the proof that the metadata were rolled back; empty if there is none.
  std::string evidence() const;
  // Whether blocks may be allocated, moved and deleted, because no rollback is suspected.
  bool trusted() const;
  // Whether chunk servers may remember the present log position. If the current disks came back
  // after a rollback, a position of this log would make them look rolled back. So all servers
  // report first.
  bool confirms_log_position() const;
  // kPrecondition after a rollback; kUnavailable for an operation that has to wait for trusted().
  Result<void> check(const metadata::Operation& operation) const;

  // Accepts the loss of all changes beyond this log. kPrecondition without a rollback.
  Task<Result<void>> accept();

  // --- In a partitioned cluster: a rollback of one group stops all ---

  // Call for a group that was created while this server ran: its log cannot be a restored copy.
  void is_new() { followed_ = true; }
  // The rollback evidence that this group found itself, and the incarnation that it refers to.
  std::string own_evidence() const;
  Incarnation seen() const { return proof_ ? proof_->seen : Incarnation(); }
  void note_group_evidence(std::string evidence, Incarnation seen);
  void note_root_evidence(std::string evidence, Incarnation incarnation);

 private:
  struct RollbackEvidence {
    Incarnation at;    // the incarnation of this log
    Incarnation seen;  // the incarnation that the chunk server saw; not below `at`
    std::string text;
  };

  std::optional<RollbackEvidence> rollback_evidence_in(const SeenLogPosition& testimony) const;
  bool log_has(raft::LogPosition position) const;
  bool has_heard_all(placement::NodeState up_to) const;
  bool found() const;
  Task<> record();

  Env& env_;
  MetadataGroup& group_;
  // This server followed a leader long enough for that leader to have checked for a rollback.
  bool followed_ = false;
  // This server saw a leader give out a block, so that leader trusted this log.
  bool saw_trusted_leader_ = false;
  std::map<NodeId, Instant> first_heard_;
  std::set<NodeId> heard_out_;
  std::string root_evidence_;
  Incarnation root_incarnation_;
  // The evidence of a rollback, kept here since a log below cluster version 10 cannot hold it.
  std::optional<RollbackEvidence> proof_;
};

}  // namespace dogfs::nodes
