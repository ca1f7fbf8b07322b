#pragma once
// Repair: decides which blocks are repaired, in which order, and by which server. The leader looks
// at each block whose row changes, and scans all blocks when servers come, go or fill up. It queues
// the blocks that lack shards (core/repair), those with the least remaining redundancy (margin)
// first. A heartbeat reply hands each block to the chunk server that gets its first new shard; a
// server has a limited number at a time. A failed repair is handed out again, to another server and
// with a growing delay. A dead server that no row names any more is declared gone, but may still
// come back with its data directory. A change of leader loses this state; the rows show the
// remaining work.
//
// When no shard is missing, shards are moved to better places (core/repair/shard_balancer.h). While
// clients are served, each server works on about one block, however many are missing. Blocks
// without a margin are finished before any other block is handed out. Owned by the GroupReplica.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/proto/cluster_codec.h"
#include "core/repair/block_findings.h"
#include "core/repair/repair_need.h"
#include "core/repair/shard_balancer.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

class Liveness;
class Orphans;

struct RepairOptions {
  // The time that a dead server has to come back before its shards are rebuilt. Blocks that one
  // more loss would destroy do not wait.
  Duration rebuild_after = std::chrono::minutes(10);
  Duration look_every = std::chrono::milliseconds(500);
  Duration scan_every = std::chrono::minutes(1);    // least interval of scans for balancing
  Duration again_after = std::chrono::seconds(30);  // retry delay; doubles each time
  size_t per_server = 8;                            // large blocks at a time; small ones count less
  size_t moves_per_server = 2;  // like per_server, for blocks that are only moved
  // The largest allowed gap between two servers' usage, in percent of capacity; 0: no limit.
  uint32_t apart_percent = 10;
};

class RepairTerm {
 protected:
  struct AssignedRepair {
    metadata::RepairTask task;
    std::vector<repair::RepairTarget> before;  // the shards' old servers, where stale copies remain
    Instant at{};
    int margin = 0;
    uint64_t shard_bytes = 0;
    size_t weight = 0;   // its share of the worker's capacity
    bool moves = false;  // the block lacks no shard, and is only moved
    bool taken = false;
    bool in_progress = false;  // the worker's last heartbeat named the block
    bool row_changed = false;  // the block's row changed since the last review_assignments()
  };
  // A pass over all blocks.
  struct BlockScan {
    repair::ShardBalancer balance;
    BlockId after;
    Instant begun;
    bool for_servers = false;  // a change of servers caused the scan; any block may be degraded
  };

  std::map<NodeId, Instant> dead_;  // since when each server is dead, as far as this leader knows
  repair::UnresponsiveServers silence_;
  repair::BlockFindings found_;
  std::string exposed_to_;
  metadata::BlockSet changed_;  // blocks whose rows changed since they were last checked
  std::map<BlockId, AssignedRepair> given_;
  std::map<BlockId, uint32_t> attempts_;  // failed attempts
  std::map<NodeId, size_t> at_work_;      // the total weight of each worker's tasks
  size_t all_at_work_ = 0;
  placement::Planned planned_;       // the bytes that the tasks will store on each server
  std::set<BlockId> unsalvageable_;  // not retried until servers come or go
  uint64_t server_signs_seen_ = 0;
  std::string last_failure_;
  bool urgent_left_ = false;  // the last dispatch left urgent blocks in the queue
  std::map<NodeId, MapVersion> unneeded_;
  uint64_t repaired_ = 0;
  uint64_t signs_seen_ = 0;  // change_digest() when the findings were last complete

  std::unique_ptr<BlockScan> scan_;  // the running scan of all blocks, or null
  // These five members are relative to the start of the last scan of all blocks.
  bool servers_changed_ = true;
  bool may_move_more_ = false;
  uint64_t repaired_seen_ = 0;
  uint64_t space_digest_seen_ = 0;
  MapVersion map_seen_;
  std::optional<Instant> scanned_at_;
  Duration scan_took_{};
};

class Repair final : public LeaderLoopWith<RepairTerm>, private RowFollower {
 public:
  Repair(Env& env, RepairOptions options, MetadataGroup& group, Liveness& liveness,
         Orphans& orphans)
      : LeaderLoopWith(env, group),
        RowFollower(group),
        options_(options),
        liveness_(liveness),
        orphans_(orphans) {}

  // Notes the figures from a chunk server's heartbeat.
  void heard(NodeId node, repair::ServerSpace space, bool serves_clients,
             uint64_t bytes_per_second);
  void serves_clients(NodeId node) { servers_[node].served_clients = env_.now(); }
  // The repair rate limit that this server reported; 0: not known.
  uint64_t bytes_per_second(NodeId node) const;
  // Call when shards were recorded as lost or as found.
  void shards_changed() { ++shard_changes_; }
  // Records the blocks that a chunk server is still repairing. They are not reassigned meanwhile.
  void working_on(NodeId node, const std::set<BlockId>& blocks);
  // Records why a chunk server's last repair failed.
  void failed(NodeId node, std::string_view trouble);
  // A worker found a stripe of this block with too few intact cells.
  void unsalvageable(BlockId block);
  // While held, no repairs are assigned and no dead server is declared gone. Block scans continue.
  void hold(bool held) { held_ = held; }
  // The tasks that this chunk server has not been sent yet. Finished tasks are replaced first.
  // Empty except on the leader.
  std::vector<metadata::RepairTask> take(NodeId node);
  // Some of the unreadable blocks.
  std::set<BlockId> unreadable() const;
  // The repair status. Empty unless this server leads and the cluster's version supports repair.
  proto::RepairReport report() const;

  // --- Coordination with the repair of other groups ---

  bool has_work() const { return !given_.empty(); }
  bool has_work_for(NodeId node) const { return at_work_.contains(node); }
  bool has_urgent() const { return in_term() && urgent_left_; }
  // Set while another group has blocks without redundancy. Only such blocks are handed out then.
  void yield_to_urgent_group(bool yields) { yields_ = yields; }
  // The dead servers that no block needs, with the versions of their rows.
  const std::map<NodeId, MapVersion>& unneeded() const { return unneeded_; }
  // Only the root group declares a server gone, and only if `do_without` says that no other group
  // needs that server.
  void set_others(std::function<bool(const placement::Node&)> do_without) {
    others_do_without_ = std::move(do_without);
  }
  struct ServerReport {
    repair::ServerSpace space;
    bool serves_clients = false;
  };
  ServerReport last_report_of(NodeId node) const;

 private:
  // The old copy of a moved shard. It is tracked while its server still reports that space as used.
  struct LeftoverCopy {
    Instant since;
    NodeId node;
    uint64_t bytes = 0;
  };
  struct Server {
    repair::ServerSpace space;
    uint64_t bytes_per_second = 0;
    std::optional<Instant> served_clients;  // when it last reported serving clients
  };

  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override;
  Task<> begin_term() override;
  Task<> turn(Term term) override;
  Duration pause() const override;
  void check_server_changes();
  bool scan_is_due() const;
  uint64_t server_state_digest() const;
  uint64_t change_digest() const;
  void follow_changes(const metadata::RowBudget& budget);
  void begin_scan();
  void continue_scan(const metadata::RowBudget& budget);
  bool scans_for_servers() const { return scan_ && scan_->for_servers; }
  repair::ShardBalancer balance(uint32_t apart_percent) const;
  void classify_block(BlockId block, const metadata::BlockRow& row,
                      const placement::FailureDomains& domains, repair::ShardBalancer& balance);
  void note_need(BlockId block, const repair::RepairNeed& need);
  repair::RepairNeed need_of(BlockId block, const metadata::BlockRow& row) const;
  std::vector<proto::AbsenceReport> absences() const;
  Task<> forget_empty();
  uint32_t attempts(BlockId block) const;
  void review_assignments();
  bool is_abandoned(BlockId block, const AssignedRepair& given) const;
  void finish(BlockId block, const AssignedRepair& given);
  // Assigns queued blocks to workers. True if some left the queue and more remain unexamined.
  bool dispatch(size_t looks_max);
  bool assign_repair(BlockId block, int rank);
  bool has_capacity(const repair::RepairNeed& need, NodeId worker) const;
  std::vector<repair::RepairTarget> targets_of(BlockId block, const metadata::BlockRow& row,
                                               const repair::RepairNeed& need) const;

  const RepairOptions options_;
  Liveness& liveness_;
  Orphans& orphans_;
  std::map<NodeId, Server> servers_;
  std::deque<LeftoverCopy> left_;
  bool held_ = false;
  bool yields_ = false;
  std::function<bool(const placement::Node&)> others_do_without_;
  uint64_t shard_changes_ = 0;
};

}  // namespace dogfs::nodes
