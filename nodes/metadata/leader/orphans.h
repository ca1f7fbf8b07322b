#pragma once
// Orphans: deletes shards that no row names: copies left by a repair, shards of a block that is
// gone, and shards of a server that returns after an absence. Shard reports and repairs name
// suspects. A log entry (metadata::OrderStrays) confirms which suspects are orphans. Only then do
// heartbeat replies order their deletion, until the chunk server confirms it. A change of leader
// loses this state, a split loses the part for the blocks that leave, and the next report names the
// suspects again. Owned by the GroupReplica.

#include <map>
#include <vector>

#include "nodes/metadata/leader/due_queue.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

class OrphansTerm {
 protected:
  struct Name {
    BlockId block;
    uint32_t index = 0;
    Generation generation;
    auto operator<=>(const Name&) const = default;
  };
  std::map<NodeId, DueQueue<Name>> suspected_;  // possible orphans, until their grace period ends
  std::map<NodeId, std::map<Name, PlacementVersion>> ordered_;
  metadata::SlotRange slots_of_orders_;  // the group's slots at the last turn
};

class Orphans final : public LeaderLoopWith<OrphansTerm> {
 public:
  Orphans(Env& env, MetadataGroup& group) : LeaderLoopWith(env, group) {}

  // Notes that this server may have a shard that no row names.
  void suspect(NodeId node, metadata::StrayShard shard);
  // Committed orders for one chunk server, at most `limit`. Only the leader gives any.
  std::vector<metadata::StrayShard> orders_for(NodeId node, size_t limit) const;
  bool has_orders() const;
  // The server has confirmed that these shards are deleted.
  void deleted(NodeId node, const std::vector<metadata::DeletedShard>& shards);

 private:
  Task<> turn(Term term) override;
  Duration pause() const override { return 1s; }
  void drop_orders_of_other_groups();
  Task<> order(NodeId node);
};

}  // namespace dogfs::nodes
