#pragma once
// ChunkWork: what the leader of one group does with a chunk server's heartbeats and shard reports:
// it records deletions and shard checks, compares shards with rows, and hands out orders and tasks.
// Owned by the GroupReplica; one thread.

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "core/proto/messages.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::proto {
struct LogMark;
}

namespace dogfs::nodes {

class Adoption;
class AppendTasks;
class Rewrites;
class Deletion;
class Repair;
class RollbackGuard;
class Orphans;

class ChunkWork {
 public:
  struct Parts {
    MetadataGroup& group;
    Deletion& deletion;
    AppendTasks& append_tasks;
    Rewrites& rewrites;
    Repair& repair;
    Orphans& orphans;
    Adoption& adoption;
    RollbackGuard& rollback;
  };
  ChunkWork(Env& env, const Parts& parts) : env_(env), parts_(parts) {}

  // Passes the heartbeat's log position to the RollbackGuard. Errors of RollbackGuard::hear.
  Task<Result<void>> hear(proto::HeartbeatRequest request);
  // Processes a heartbeat that fetches no work. Call it after hear().
  void note(const proto::HeartbeatRequest& request);
  // Whether answer() hands out tasks. Call answer() after hear(), with only this group's deletions
  // and shard check results. If answer() is cancelled, the reply holds what was done.
  enum class Work : uint8_t { kHandedOut, kHeld };
  Task<> answer(proto::HeartbeatRequest request, proto::HeartbeatReply& reply,
                Work work = Work::kHandedOut);
  // Compares the part of a shard report's page that belongs to this group.
  Task<Result<proto::ShardReportReply>> compare_page(proto::ShardReportRequest page);
  // Whether some chunk server has work to fetch, or has yet to report its last seen log position.
  bool wants_heartbeats() const;
  // Like wants_heartbeats(), for one chunk server.
  bool awaits(NodeId node) const;
  // The log position that chunk servers may remember; nothing until a rollback is ruled out.
  std::optional<proto::LogMark> confirmed_log_mark() const;

 private:
  Task<bool> record_deleted(CurrentState current, metadata::AckDeleted deleted);
  void add_work(NodeId node, proto::HeartbeatReply& reply);
  void add_orders(NodeId node, proto::HeartbeatReply& reply) const;
  // Commits a chunk server's shard check results. Returns how many it need not send again.
  Task<size_t> record_verdicts(CurrentState current, NodeId node,
                               std::vector<metadata::ShardVerdict> verdicts);

  Env& env_;
  const Parts parts_;
  std::set<NodeId> unconfirmed_verdicts_;  // servers whose last verdicts were not confirmed
};

}  // namespace dogfs::nodes
