#pragma once
// RaftWatch: listens to the Raft hosts of each metadata server and feeds the oracles of Raft and of
// expiry, one set for each group. Also tells the fault injector who leads now. Owned by the run;
// outlives the world's processes.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nodes/metadata/raft/raft_observer.h"
#include "sim/check/expiry.h"
#include "sim/check/groups/leaderless_period.h"
#include "sim/check/groups/merged_log.h"
#include "sim/check/raft/raft_leadership.h"
#include "sim/check/raft/raft_membership.h"
#include "sim/check/raft/raft_persistence.h"
#include "sim/check/raft/raft_safety.h"
#include "sim/world/scheduler.h"

namespace dogfs::sim {

class RaftWatch {
 public:
  struct Group {
    explicit Group(Violations& violations)
        : safety(violations),
          persistence(violations),
          membership(violations),
          leadership(violations) {}
    LogIndex committed() const { return LogIndex(safety.ledger().size()); }

    RaftSafety safety;
    RaftPersistence persistence;
    RaftMembership membership;
    RaftLeadership leadership;
    ExpiryJudge expiry;
    // The host whose member leads the highest term anybody led; none before the first election.
    std::optional<std::string> leader;
    Term leader_term;
    std::optional<Instant> led_at;      // when any leader last took a Raft step
    raft::Configuration configuration;  // the leader's configuration; empty before any election
    std::map<raft::Member, LogIndex> applied;  // each member's applied index since its last start
  };

  RaftWatch(const Scheduler& world, Violations& violations);
  ~RaftWatch();

  // The observer to give to the server on this host; it lives as long as this object. `tick` is the
  // true time between two ticks of that server, whose clock may drift.
  metadata::RaftObserver* observer(const std::string& host, Duration tick);

  // Returns the group's record, creating it if needed. The reference stays valid.
  Group& group(GroupId id) { return groups_.try_emplace(id, violations_).first->second; }
  const std::map<GroupId, Group>& groups() const { return groups_; }
  // The entries of all groups, in the order in which they were first seen committed.
  const std::vector<FirstCommit>& order() const { return order_; }

  // Returns the longer periods without a leader, from each group's first election until now.
  std::vector<LeaderlessPeriod> leaderless() const;

  // The following callbacks run inside a simulated server.
  // `elected` is called when a member of any group is first seen to lead a term.
  void on_election(std::function<void(const raft::Core&)> elected) {
    elected_ = std::move(elected);
  }
  // `changed` is called when a group's leader adopts another configuration.
  void on_reconfiguration(std::function<void(GroupId)> changed) {
    reconfigured_ = std::move(changed);
  }
  using EntrySeen = std::function<void(GroupId, const raft::Entry&)>;
  // `appended` is called when a leader of any group has appended an entry.
  void on_append(EntrySeen appended) { appended_ = std::move(appended); }
  // `committed` is called when an entry of any group is first seen committed.
  void on_commit(EntrySeen committed) { committed_ = std::move(committed); }

  // Called after each Raft step of a member on `host`.
  using Stepped = std::function<void(const std::string& host, const raft::Core&)>;
  void on_step(Stepped stepped) { stepped_ = std::move(stepped); }

  // The following accessors refer to the root group.
  const RaftSafety& safety() const { return root().safety; }
  const ExpiryJudge& expiry() const { return root().expiry; }
  const std::optional<std::string>& leader() const { return root().leader; }
  const raft::Configuration& configuration() const { return root().configuration; }
  // The last index that the host's server has applied since it last started.
  LogIndex applied(const std::string& host) const;
  LogIndex committed() const { return root().committed(); }
  // The number of restarts that recovered Raft state from disk.
  uint64_t recoveries() const { return recoveries_; }
  uint64_t slow_handovers() const { return slow_handovers_; }
  // The number of snapshots that state machines restored, from a peer or from disk.
  uint64_t snapshots_restored() const { return snapshots_restored_; }
  // The number of restored snapshots that a running server received from a peer.
  uint64_t snapshots_received() const { return snapshots_received_; }

 private:
  class Listener;
  struct Seen {
    std::unique_ptr<Listener> listener;
    LogIndex applied;
  };

  const Group& root() const { return groups_.at(kRootGroup); }

  const Scheduler& world_;
  Violations& violations_;
  std::map<GroupId, Group> groups_;
  std::vector<FirstCommit> order_;
  std::vector<LeaderlessPeriod> leaderless_;  // only the periods that have ended
  std::map<std::string, Seen> hosts_;
  std::function<void(const raft::Core&)> elected_;
  std::function<void(GroupId)> reconfigured_;
  EntrySeen appended_;
  EntrySeen committed_;
  Stepped stepped_;
  uint64_t recoveries_ = 0;
  uint64_t slow_handovers_ = 0;
  uint64_t snapshots_restored_ = 0;
  uint64_t snapshots_received_ = 0;
};

}  // namespace dogfs::sim
