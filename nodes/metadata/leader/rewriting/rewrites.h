#pragma once
// Rewrites: schedules the compaction and re-encoding of blocks, on the leader. It keeps a few
// planned tasks ready, and hands them to chunk servers in the replies to their heartbeats. A task
// has ended when its server no longer names it. Tasks may be lost, late or done twice, because log
// entries fence each step.

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "nodes/metadata/leader/leader_loop.h"
#include "nodes/metadata/leader/rewriting/rewrite_options.h"
#include "nodes/metadata/leader/rewriting/rewrite_planner.h"

namespace dogfs::nodes {

class RewritesTerm {
 protected:
  RewritePlanner planner_;
  std::array<std::deque<PlannedRewrite>, metadata::kRewriteReasons> ready_;
  std::map<NodeId, std::vector<PlannedRewrite>> running_;
  // Applied index over time, to date log entries.
  std::deque<std::pair<Instant, LogIndex>> applied_;
  size_t servers_ = 0;            // the number of chunk servers that take tasks
  std::optional<uint64_t> rate_;  // the rate limit of conversions, in bytes a second
  int64_t credit_bytes_ = 0;      // token bucket for rate_
  Instant credited_at_{};
};

class Rewrites final : public LeaderLoopWith<RewritesTerm> {
 public:
  Rewrites(Env& env, RewriteOptions options, MetadataGroup& group)
      : LeaderLoopWith(env, group), options_(options) {}

  // The new tasks of a chunk server, which still has the tasks `unfinished`.
  std::vector<metadata::RewriteTask> take(NodeId node, std::span<const uint64_t> unfinished);
  bool has_work() const { return in_term() && (!running_.empty() || has_ready()); }
  bool has_work_for(NodeId node) const {
    return in_term() && (running_.contains(node) || has_ready());
  }

 private:
  Task<> turn(Term term) override;
  Duration pause() const override;
  RewritePlanner::PlanningContext moment();
  std::optional<LogIndex> applied_before(Duration age) const;
  void add_credit();
  void end_tasks(NodeId node, std::span<const uint64_t> unfinished);
  bool has_ready() const;
  bool may_start(const PlannedRewrite& rewrite) const;
  bool has_time_for(NodeId node, const PlannedRewrite& rewrite) const;

  const RewriteOptions options_;
};

}  // namespace dogfs::nodes
