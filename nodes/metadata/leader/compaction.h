#pragma once
// Compaction: which blocks of packs are compacted, and by whom. The leader looks at those of which
// files have little left (StateMachine::sparse_blocks), lets each be for a while, for it may be
// garbage by itself soon, and hands it to one live chunk server with a shard of it, in the reply to
// a heartbeat; to another one, if it is still there long afterwards. One block at a time for each
// server. Harmless when it is lost, late or done twice: every move is fenced by a log entry. Owned
// by the metadata node.

#include <map>
#include <set>
#include <vector>

#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

struct CompactionOptions {
  Duration sparse_for = std::chrono::minutes(10);   // as the leader has seen it
  Duration again_after = std::chrono::minutes(10);  // when a server did not end it
  Duration look_every = std::chrono::seconds(5);
};

class CompactionTerm {
 protected:
  // What the leader knows of a block since its election.
  struct Watched {
    Instant since{};
    NodeId given_to;
    Instant given_at{};
    bool taken = false;
  };

  std::map<BlockId, Watched> watched_;
  std::set<NodeId> at_work_;
};

class Compaction final : public LeaderLoopWith<CompactionTerm> {
 public:
  Compaction(Env& env, CompactionOptions options, MetadataGroup& group)
      : LeaderLoopWith(env, group), options_(options) {}

  // The blocks that this chunk server is to compact and was not told of yet. Only the leader has
  // any.
  std::vector<BlockId> take(NodeId node);
  bool has_work() const { return !at_work_.empty(); }
  bool has_work_for(NodeId node) const { return at_work_.contains(node); }

 private:
  Task<> turn(Term term) override;
  Duration pause() const override { return options_.look_every; }
  void look();
  bool is_given(const Watched& watched) const;
  void give(const metadata::SparseBlock& block, Watched& watched);
  NodeId chosen(const metadata::SparseBlock& block, NodeId before) const;

  const CompactionOptions options_;
};

}  // namespace dogfs::nodes
