#pragma once
// Deletion: how removed bytes leave the disks. The leader takes removed trees apart in bounded
// steps, lets garbage blocks, and generations that a block needs no more, wait out their grace on
// its monotonic clock, proposes the order to delete, and hands committed orders to chunk servers in
// the replies to their heartbeats until they confirm. A chunk server never deletes on anything
// else. Owned by the metadata node.
//
// The grace is for readers in flight and for exports of a moment ago; README.md has its lengths. A
// new leader goes on counting from the cluster's clock (trash.h). The leader reads a block when it
// becomes garbage and when its grace ends, and not in between.

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/namespace/store/block_set.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/cluster_messages.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

struct DeletionOptions {
  Duration grace = std::chrono::minutes(10);
  uint32_t step_entries = 512;
};

class DeletionTerm {
 protected:
  enum class Grace : uint8_t { kNone, kByRoom, kPackLog, kReservation };
  // The garbage and the former generations that began to wait in one second.
  struct Batch {
    metadata::BlockSet garbage;
    std::set<metadata::FormerName> formers;
  };
  // A block waits in a queue of each server that has a shard. The first end of a grace counts, so
  // a disk that fills up shortens the waits that have begun.
  using QueueName = std::pair<NodeId, Grace>;

  std::map<QueueName, std::map<Instant, Batch>> queues_;
  metadata::BlockSet changed_;
  std::optional<BlockId> swept_ = BlockId();  // through the garbage from before this term
  BlockId held_up_seen_;
  Instant next_removal_{};
  Instant held_in_doubt_until_{};  // until then, snapshots may turn out not to need held blocks
};

class Deletion final : public LeaderLoopWith<DeletionTerm>, private RowFollower {
 public:
  using Order = proto::DeleteOrder;

  Deletion(Env& env, DeletionOptions options, MetadataGroup& group)
      : LeaderLoopWith(env, group), RowFollower(group), options_(options) {}

  // Committed orders for one chunk server, at most `limit`. Only the leader gives any.
  std::vector<Order> orders_for(NodeId node, size_t limit) const;
  bool has_orders() const;
  bool has_orders_for(NodeId node) const;
  // Something waits out its grace.
  bool waiting() const { return is_active() && !garbage().waiting().empty(); }
  // The bytes that are to leave the disks of that server.
  proto::FreeingReport freeing(NodeId node) const;
  // While writers wait for space: an upper bound on the file bytes that are about to be garbage.
  uint64_t releasing_bytes() const;

 private:
  // A generation of a block (0: all of it) whose deletion is not ordered yet.
  struct Waiting {
    metadata::FormerName name;
    std::optional<uint64_t> clock;
    Grace grace = Grace::kByRoom;
    std::vector<metadata::GarbageShard> shards;
  };

  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override { swept_ = BlockId(); }
  Task<> turn(Term term) override;
  Duration pause() const override { return pause_; }
  bool is_active() const;
  const metadata::GarbageIndex& garbage() const { return current().tables().local().garbage(); }
  Task<Result<metadata::Reply>> propose(metadata::Operation operation, size_t entries);
  Task<> take_removal_step();
  void queue_new_garbage();
  std::vector<Waiting> waiting_in(BlockId block) const;
  void queue(const Waiting& waiting, Instant since);
  Instant known_since(const Waiting& waiting) const;
  Duration grace_in(const QueueName& queue) const;
  int64_t free_percent(NodeId node) const;
  std::map<metadata::FormerName, Waiting> take_due();
  Task<> order_what_is_due();
  std::optional<metadata::AckDeleted> shards_of_gone_server() const;
  std::optional<metadata::AckDeleted> shards_that_hold_up();

  const DeletionOptions options_;
  // Both of the turn under way.
  Duration rest_owed_{};
  bool has_more_ = false;
  bool ends_reservation_early_ = false;  // only in the simulator
  bool clients_wrote_ = false;           // since the last turn ended
  Duration pause_{};
};

}  // namespace dogfs::nodes
