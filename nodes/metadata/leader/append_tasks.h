#pragma once
// AppendTasks: which append blocks need somebody's work, and whose. The leader looks at blocks that
// are open, being sealed or to be converted, and hands each that should not stay as it is to one
// live chunk server with a replica, in the reply to a heartbeat; to another one, if nothing became
// of it in time. Tasks are harmless when they are lost, late or done twice: every step is fenced by
// a log entry. Owned by the metadata node.

#include <map>
#include <vector>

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
  };

  std::map<BlockId, Watched> watched_;
  std::map<NodeId, size_t> at_work_;  // tasks given and not yet given up
};

class AppendTasks final : public LeaderLoopWith<AppendTasksTerm> {
 public:
  AppendTasks(Env& env, MetadataGroup& group) : LeaderLoopWith(env, group) {}

  // The tasks that were found for this chunk server since it last asked. Only the leader has any.
  std::vector<metadata::AppendTask> take(NodeId node);
  bool has_work() const { return !at_work_.empty(); }
  bool has_work_for(NodeId node) const { return at_work_.contains(node); }

 private:
  Task<> turn(Term term) override;
  Duration pause() const override { return 500ms; }
  void look();
  bool needs_work(const metadata::AppendBlock& block, Watched& watched);
  bool needs_sealing(const metadata::AppendBlock& block, Watched& watched);
  bool could_be_wider(const metadata::AppendBlock& block) const;
  bool could_be_quicker(const metadata::AppendBlock& block) const;
  bool is_slow(NodeId node) const;
  bool is_given(const Watched& watched) const;
  void give(const metadata::AppendBlock& block, Watched& watched);
  NodeId chosen(const metadata::AppendBlock& block, NodeId before) const;
  placement::NodeState state_of(NodeId node) const;
};

}  // namespace dogfs::nodes
