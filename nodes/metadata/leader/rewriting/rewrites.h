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
#include "nodes/metadata/leader/rewriting/conversion_rates.h"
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
  size_t servers_ = 0;  // the number of chunk servers that take tasks
  // The recodings of one conversion.
  struct Lane {
    RewritePlanner planner;
    std::deque<PlannedRewrite> ready;
    std::optional<uint64_t> rate;  // in bytes a second
    int64_t credit_bytes = 0;      // token bucket for the rate
  };
  std::map<InodeId, Lane> lanes_;
  InodeId last_lane_;  // the lane whose task started last; the lanes take turns
  Instant credited_at_{};
};

class Rewrites final : public LeaderLoopWith<RewritesTerm> {
 public:
  Rewrites(Env& env, RewriteOptions options, MetadataGroup& group, const ConversionRates& rates)
      : LeaderLoopWith(env, group), options_(options), rates_(rates) {}

  void set_advisor(SnapshotAdvisor advisor) { advisor_ = std::move(advisor); }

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
  uint64_t hurried_below_percent(const placement::Node& server) const;
  void report_moves();
  void add_credit();
  std::deque<PlannedRewrite>* next_ready(metadata::RewriteReason reason);
  bool has_room_to_grow(const PlannedRewrite& rewrite) const;
  void end_tasks(NodeId node, std::span<const uint64_t> unfinished);
  bool has_ready() const;
  bool may_start(const PlannedRewrite& rewrite) const;
  bool has_time_for(NodeId node, const PlannedRewrite& rewrite) const;

  const RewriteOptions options_;
  SnapshotAdvisor advisor_;
  const ConversionRates& rates_;
};

}  // namespace dogfs::nodes
