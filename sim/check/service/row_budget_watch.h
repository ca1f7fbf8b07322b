#pragma once
// RowBudgetWatch: checks that no metadata server visits many rows without letting other work run.
// The B-tree counts the rows, and the watch reads that count after each simulated event. So it
// covers all server code, even code that does not limit its own scans. Log entries have their own
// limits, and do not count. Pure.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/time.h"
#include "core/namespace/store/row_budget.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class RowBudgetWatch {
 public:
  // How many row budgets one event-loop turn may use: several tasks may run, and finish a page.
  static constexpr uint64_t kBudgetsPerTurn = 4;

  // Returns the counter that all metadata servers share. `rows_per_turn` is their row budget.
  metadata::RowCounts* counter(uint64_t rows_per_turn) {
    limit_ = kBudgetsPerTurn * rows_per_turn;
    return &counts_;
  }
  void event_ended(Instant now) {
    const uint64_t turn = rows() - std::exchange(seen_, rows());
    recent_longest_ = std::max(recent_longest_, turn);
    if (turn <= longest_) return;
    longest_ = turn;
    longest_at_ = now;
  }

  uint64_t rows() const { return counts_.all - counts_.applying; }
  uint64_t limit() const { return limit_; }
  // Returns the most rows visited in one event-loop turn since the last call.
  uint64_t take_longest() { return std::exchange(recent_longest_, 0); }

  void find_violations(Violations& violations) const {
    if (longest_ <= limit_) return;
    violations.add({.oracle = Oracle::kBackground, .when = longest_at_},
                   "a metadata server visited {} rows in one turn; at most {} are allowed",
                   longest_, limit_);
  }

 private:
  metadata::RowCounts counts_;
  uint64_t limit_ = 0;
  uint64_t seen_ = 0;
  uint64_t recent_longest_ = 0;
  uint64_t longest_ = 0;
  Instant longest_at_{};
};

}  // namespace dogfs::sim
