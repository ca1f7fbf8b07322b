#pragma once
// TargetedFaults: triggers faults at protocol steps of the metadata servers (Fault::after), which
// it detects in the elections, log entries and configurations of all groups. A fault is triggered
// once, by the first matching step. Owned by the Injector, which then injects the fault.

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "core/raft/types.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::raft {
class Core;
}

namespace dogfs::sim {

class Cluster;
class RaftWatch;

class TargetedFaults {
 public:
  // Called from inside the server that takes the step. `victim` is the fault's victim, or the host
  // that a role like "step:leader" means at this step.
  using Release = std::function<void(const Fault&, FaultStep, std::string victim)>;

  // `watch` and `cluster` must outlive this object.
  TargetedFaults(RaftWatch& watch, const Cluster& cluster, Random random, Release release);
  TargetedFaults(const TargetedFaults&) = delete;
  TargetedFaults& operator=(const TargetedFaults&) = delete;

  // Makes `fault` wait for its step, unless it already waits. It must outlive this object.
  void arm(const Fault& fault) {
    if (std::ranges::count(armed_, &fault) == 0) armed_.push_back(&fault);
  }
  // Call when the group's leader adopts another configuration.
  void reconfigured(GroupId group);

 private:
  struct Taken {
    FaultStep step;
    GroupId group;
    GroupId coordinator;  // the transaction's coordinator, if any; otherwise `group`
  };

  void elected(const raft::Core& leader);
  void appended(GroupId group, const raft::Entry& entry);
  void committed(GroupId group, const raft::Entry& entry);
  bool awaits(FaultStep step) const;
  void take(FaultStep step, GroupId group) { take({step, group, group}); }
  void take(const Taken& taken);
  std::string host_in_role(std::string_view role, const Taken& taken);
  std::string leader_of(GroupId group) const;
  std::string follower_of(GroupId group);

  const RaftWatch& watch_;
  const Cluster& cluster_;
  Random random_;
  const Release release_;
  std::vector<const Fault*> armed_;
  // Old voters of each joint configuration.
  std::map<GroupId, std::vector<raft::Member>> moving_from_;
};

}  // namespace dogfs::sim
