#pragma once
// RetentionDates: finds the default retentions that a wrong clock has dated, and proposes
// RedateRetentions. It visits the group's running retentions after an election, and after each
// large step of the cluster's time. Owned by the group's replica; one thread.

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

class RetentionDatesTerm {
 protected:
  std::optional<Duration> offset_;  // the cluster's time minus the monotonic time, at the last pass
  // The last key of UsageIndex::retentions() that was visited; absent between passes.
  std::optional<std::pair<uint64_t, metadata::FileHandle>> visited_;
};

class RetentionDates final : public LeaderLoopWith<RetentionDatesTerm>, private RowFollower {
 public:
  RetentionDates(Env& env, MetadataGroup& group) : LeaderLoopWith(env, group), RowFollower(group) {}

 private:
  Task<> turn(Term term) override;
  Duration pause() const override { return 2s; }
  void row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) override;
  void rows_replaced() override { offset_.reset(); }
  Duration clock_offset() const;
  void watch_clock();
};

}  // namespace dogfs::nodes
