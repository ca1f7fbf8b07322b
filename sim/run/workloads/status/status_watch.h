#pragma once
// StatusWatch: asks for the cluster's health, and whether servers may be stopped, and checks each
// answer against the disks (sim/check/storage/stored_shards.h). Owned by a run or a drill; its
// coroutines run in a client that no fault touches.

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/env/task.h"
#include "nodes/health/examination.h"
#include "sim/check/floors.h"
#include "sim/check/storage/stored_shards.h"
#include "sim/run/cluster/operator_clients.h"

namespace dogfs::sim {

class Cluster;

class StatusWatch {
 public:
  // `state` gives the metadata as far as any server has committed them.
  using State = std::function<const metadata::StateMachine&()>;
  StatusWatch(const Cluster& cluster, State state, Violations& violations);
  ~StatusWatch();
  StatusWatch(const StatusWatch&) = delete;
  StatusWatch& operator=(const StatusWatch&) = delete;

  // Whether the status reports no missing data. Unrelated findings, such as a wrong clock, are
  // ignored, so that more reports than "healthy" ones get checked.
  Task<bool> reports_full_redundancy(OperatorClients clients);
  Task<bool> may_stop(OperatorClients clients, std::vector<std::string> servers);
  // Calls reports_full_redundancy() and may_stop() in turn, forever.
  Task<> polling_loop(OperatorClients clients, Duration pause);

  StoredShards holdings() const;
  // Servers that an operator has switched off, and keeps off.
  std::set<NodeId>& stopped_servers() { return away_; }
  const std::set<NodeId>& stopped_servers() const { return away_; }
  // The findings of the last status, in a line.
  const std::string& last_said() const { return last_said_; }
  void count(Tally& tally) const;

 private:
  void check_spread(const nodes::Health& health);

  const Cluster& cluster_;
  const State state_;
  Violations& violations_;
  std::vector<std::unique_ptr<DurableDisk>> owned_disks_;
  std::vector<const DurableDisk*> disks_;
  std::set<NodeId> away_;
  StoredShards earlier_;  // the stored shards at the time `earlier_at_`
  Instant earlier_at_;
  std::string last_said_;
  Tally counts_;
};

}  // namespace dogfs::sim
