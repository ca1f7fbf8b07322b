#pragma once
// AppendTasks: which append blocks need somebody's work, and whose. The leader looks at blocks that
// are open, being sealed or to be converted, and hands each that should not stay as it is to one
// live chunk server with a replica, in the reply to a heartbeat; to another one, if nothing became
// of it in time. Tasks are harmless when they are lost, late or done twice: every step is fenced by
// a log entry. Owned by the metadata node.

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/namespace/store/block_set.h"
#include "nodes/metadata/leader/due_queue.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

class AppendTasksTerm {
 protected:
  // What the leader knows of a block since its election.
  struct Watched {
    metadata::LocatedState state = metadata::LocatedState::kSealed;
    Instant since{};                    // in that state
    std::optional<Instant> suspicious;  // since when a replica of an open one is not live
    metadata::AppendTask task;          // the last that was found for it
    NodeId given_to;
    Instant given_at{};
    bool taken = false;
    Instant next_look{};
  };

  // Blocks that wait until one of their replicas has room for a task.
  struct Backlog {
    metadata::BlockSet seals;
    metadata::BlockSet conversions;
  };

  std::map<BlockId, Watched> watched_;
  metadata::BlockSet changed_;
  DueQueue<BlockId> looks_;                      // at the end of each block's next wait
  std::map<NodeId, std::set<BlockId>> at_work_;  // tasks given and not yet given up
  std::map<NodeId, Backlog> backlogs_;
  // A pass over all append blocks follows each change of the cluster map.
  std::optional<MapVersion> map_seen_;
  std::optional<BlockId> swept_;
  // A slow pass over the open files follows each change of a directory or a name.
  bool names_changed_ = true;
  std::optional<metadata::FileHandle> files_swept_;
};

class AppendTasks final : public LeaderLoopWith<AppendTasksTerm>, private RowFollower {
 public:
  AppendTasks(Env& env, MetadataGroup& group) : LeaderLoopWith(env, group), RowFollower(group) {}

  // The tasks that were found for this chunk server since it last asked. Only the leader has any.
  std::vector<metadata::AppendTask> take(NodeId node);
  // A chunk server names its unfinished blocks. Their conversions go to no other server meanwhile.
  void working_on(NodeId node, const std::set<BlockId>& blocks);
  bool has_work() const { return !at_work_.empty(); }
  bool has_work_for(NodeId node) const { return at_work_.contains(node); }

 private:
  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override;
  Task<> turn(Term term) override;
  Duration pause() const override { return 500ms; }
  std::vector<metadata::BeginSeal> find_newly_encrypted();
  BlockId next_to_look_at();
  void look_at(BlockId id);
  void release(BlockId block, NodeId worker);
  // Otherwise the block is looked at again at that time.
  bool has_come(Instant when, Watched& watched);
  bool takes_task(NodeId node) const;
  bool needs_work(const metadata::AppendBlock& block, Watched& watched);
  bool needs_sealing(const metadata::AppendBlock& block, Watched& watched);
  bool could_be_wider(const metadata::AppendBlock& block) const;
  bool could_be_quicker(const metadata::AppendBlock& block) const;
  bool is_slow(NodeId node) const;
  void give(const metadata::AppendBlock& block, Watched& watched);
  NodeId chosen(const metadata::AppendBlock& block, NodeId before) const;
  placement::NodeState state_of(NodeId node) const;
};

}  // namespace dogfs::nodes
