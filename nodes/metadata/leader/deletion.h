#pragma once
// Deletion: how removed bytes leave the disks. The leader takes removed trees apart in bounded
// steps, lets garbage blocks, and generations that a block needs no more, wait out their grace on
// its monotonic clock, proposes the order to delete, and hands committed orders to chunk servers in
// the replies to their heartbeats until they confirm. A chunk server never deletes on anything
// else. Owned by the metadata node.
//
// The grace is for readers in flight and for exports of a moment ago, which look for what was moved
// where it was. So what nobody could ever read has none; what was removed has less of it the less
// space its servers have; what compaction and conversions leave behind always has all of it. A new
// leader goes on counting from what the cluster's clock says (trash.h).

#include <map>
#include <vector>

#include "core/proto/cluster_codec.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

struct DeletionOptions {
  Duration grace = std::chrono::minutes(10);
  uint32_t step_entries = 512;
};

class DeletionTerm {
 protected:
  struct Order {
    BlockId block;
    uint32_t shard = 0;
    Generation generation;
    PlacementVersion placement_version;
  };

  // Since when generations of blocks (0: garbage, all of it) that are not ordered yet wait, as far
  // as is known for sure.
  std::map<metadata::FormerName, Instant> first_seen_;
  std::map<NodeId, std::vector<Order>> orders_;
  std::map<NodeId, proto::FreeingReport> freeing_;
};

class Deletion final : public LeaderLoopWith<DeletionTerm> {
 public:
  using DeletionTerm::Order;

  Deletion(Env& env, DeletionOptions options, MetadataGroup& group)
      : LeaderLoopWith(env, group), options_(options) {}

  // Committed orders for one chunk server, at most `limit`. Only the leader gives any.
  std::vector<Order> orders_for(NodeId node, size_t limit) const;
  bool has_orders() const { return in_term() && !orders_.empty(); }
  // Something waits out its grace, as this leader has seen it.
  bool waiting() const { return in_term() && !first_seen_.empty(); }
  // What is to leave the disks of that server, as of the last look.
  proto::FreeingReport freeing(NodeId node) const;

 private:
  Task<> turn(Term term) override;
  Duration pause() const override { return 1s; }
  Task<> take_trees_apart();
  Task<> move_old_versions();
  Task<> order_what_is_due();
  struct Found;
  Task<> find_garbage(Found& found);
  Task<> find_formers(Found& found);
  void sort_out(BlockId block, const std::vector<metadata::GarbageShard>& shards,
                Found& found) const;
  // One that is not ordered yet.
  struct Waiting {
    metadata::FormerName name;
    std::optional<uint64_t> clock;
    Duration grace{};
    const std::vector<metadata::GarbageShard>& shards;
  };
  bool is_due(const Waiting& waiting, Found& found) const;
  Instant known_since(const Waiting& waiting) const;
  Duration grace_of(const metadata::FormerName& name) const;
  Duration grace_of(const metadata::GarbageBlock& block) const;
  int64_t free_percent(NodeId node) const;
  Task<> propose(metadata::OrderDeletion due);
  bool is_gone(NodeId node) const;

  const DeletionOptions options_;
};

}  // namespace dogfs::nodes
