#pragma once
// InlineOperator: lowers and raises the inline size while faults come, so that clients with
// different sizes work side by side. Owned by a run; it works in a client that no fault touches.

#include <functional>
#include <vector>

#include "sim/check/history.h"
#include "sim/check/raft/shadow_replica.h"
#include "sim/run/scenario/scenario.h"
#include "sim/run/workloads/status/status_watch.h"

namespace dogfs::sim {

class World;

class InlineOperator {
 public:
  InlineOperator(World& world, Cluster& cluster, const Scenario& scenario)
      : world_(world), cluster_(cluster), scenario_(scenario) {}

  // Does nothing unless the scenario has `inline_every`.
  void start();
  void count(Tally& tally) const;

  // For SearchOptions::lies_inline; empty in a run whose size never changes. `positions` are those
  // of the operations of `history` in the log.
  std::function<bool(const Operation&)> inline_puts(
      const History& history, const std::vector<LogIndex>& positions,
      const std::vector<CommittedCommand>& commands) const;

 private:
  Task<> keep_changing(Desk desk);

  World& world_;
  Cluster& cluster_;
  const Scenario& scenario_;
  uint64_t lowered_ = 0;
  uint64_t raised_ = 0;
};

}  // namespace dogfs::sim
