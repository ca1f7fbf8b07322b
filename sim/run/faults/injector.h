#pragma once
// Injector: starts and ends the faults of a scenario in a simulation, and resolves roles to hosts
// when a fault starts. If the scenario has a fault budget (README.md), it skips and counts the
// faults that would exceed it. Owned by the run.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/raft/types.h"
#include "sim/check/availability.h"
#include "sim/check/floors.h"
#include "sim/run/faults/link_faults.h"
#include "sim/run/faults/targeted_faults.h"
#include "sim/run/faults/upgrade_operator.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class Cluster;
class Host;
class RaftWatch;
class World;

class Injector {
 public:
  Injector(World& world, Cluster& cluster, RaftWatch& watch, const Scenario& scenario);

  // Schedules every fault.
  void start();
  // Injects an additional fault now. `fault` must outlive this object.
  void inject_now(const Fault& fault) { arm_or_inject(fault); }
  // Cancels all faults that have not begun, including those of Scenario::lasting.
  void withhold() { withheld_ = true; }
  void reseed(Random random) { random_ = random; }
  // Called for each injected fault, with its victim if it has one. The returned function is called
  // at the end of a fault that `lasts`.
  using Begun = std::function<std::function<void()>(const Fault&, const Host* victim, bool lasts)>;
  // Adds a fault listener. Earlier listeners stay registered.
  void on_fault(Begun begun);
  // Notifies the listeners of a fault injected elsewhere. Call the result when the fault ends.
  std::function<void()> tell_of(const Fault& fault, const Host& victim) const {
    return begun_ ? begun_(fault, &victim, true) : [] {};
  }
  // Ends all active faults and cancels future ones. Then injects the permanent faults of
  // Scenario::lasting. All other machines are powered on and running.
  void heal();
  // Records a disturbance when an operator sends a request or receives its reply.
  void note_by_hand();
  // The moments at which the health of the metadata servers changed.
  const std::vector<Disturbance>& disturbances() const { return disturbances_; }
  // Whether a metadata server's disk was full in that interval, or just before it.
  bool metadata_disk_was_full(Instant from, Instant until) const;
  // The only chunk server whose durable data the fault budget allows to be damaged.
  Host& damaged() const { return *damaged_; }
  const UpgradeOperator& upgrades() const { return upgrades_; }
  // Adds how often each kind was injected, and how often it took effect.
  void count(Tally& tally) const;

 private:
  using End = std::function<void()>;
  struct Active {
    Host* host;
    FaultKind kind;
    bool impairs;  // counts against the fault budget
    End end;
    bool crawls = false;  // a leader with this fault may step down at any time
  };

  void arm_or_inject(const Fault& fault);
  void release(const Fault& fault, FaultStep step, std::string victim);
  void reconfigured(GroupId group);
  void await_role(const Fault& fault);
  void inject(const Fault& fault) { inject(fault, fault.victim, std::nullopt); }
  // `step` is the protocol step that triggered the fault, if any.
  void inject(const Fault& fault, const std::string& victim, std::optional<FaultStep> step);
  void note_disturbance();
  bool is_well(Host& host) const;
  bool majority_is_well() const;
  bool metadata_links_are_flaky() const;
  // `far_side` is the other side of a partition whose victim is a set of nodes; otherwise null.
  void inject_into(const Fault& fault, Host& host, std::optional<FaultStep> step,
                   const std::vector<Host*>* far_side);
  std::vector<Host*> victims(const std::string& victim);
  std::vector<Host*> hosts_called(const std::string& name);
  std::vector<Host*> peers_of(const Fault& fault);
  std::vector<Host*> victims_in_groups(const std::string& name);
  size_t fewest_voters(bool also_outgoing) const;
  Host* role(const std::string& name);
  bool within_budget(const Fault& fault, Host& host) const;
  bool may_lose_disk(const Host& host) const;
  // Applies the fault. Returns a function that undoes it, or an empty function if nothing happened.
  End begin(const Fault& fault, Host& host, uint64_t number, const std::vector<Host*>* far_side);
  End begin_down(const Fault& fault, Host& host, uint64_t number);
  End begin_pause(Host& host);
  End begin_slow_processor(const Fault& fault, Host& host);
  End begin_slow_names(const Fault& fault, Host& host);
  End begin_without_disk(Host& host);
  End begin_trap(const Fault& fault, Host& host, uint64_t number);
  End begin_partition(const Fault& fault, Host& host, const std::vector<Host*>* far_side);
  End begin_jump(const Fault& fault, Host& host);
  End begin_misdirection(const Fault& fault, Host& host);
  End begin_disk(const Fault& fault, Host& host);
  End begin_disk_errors(const Fault& fault, Host& host);
  void await_refill(const Host& host, size_t period);  // `period`: an index of full_
  uint64_t shards_to_move(Host& host) const;
  bool under_way(FaultKind kind, const Host& host) const;
  bool kill_disk(Host& host);
  void tell_of_instant(const Fault& fault, const Host* victim) const;
  void spoil(const Fault& fault, Host& host);
  void block(Host& from, Host& to);
  void unblock(Host& from, Host& to);
  void finish(uint64_t number);

  World& world_;
  Cluster& cluster_;
  const RaftWatch& watch_;
  const Scenario& scenario_;
  Random random_;
  Host* damaged_;  // the only chunk server whose durable data may be damaged
  TargetedFaults aimed_;
  LinkFaults links_{world_};
  UpgradeOperator upgrades_{cluster_, watch_, scenario_};
  Host* blank_ = nullptr;  // once chosen, the only metadata server whose disk may be damaged
  std::map<uint64_t, Active> active_;
  std::map<std::pair<Host*, Host*>, int> blocks_;
  uint64_t next_number_ = 0;
  bool healed_ = false;
  bool withheld_ = false;
  Begun begun_;
  std::vector<Disturbance> disturbances_;
  // Periods in which a metadata server's disk was full.
  std::vector<std::pair<Instant, Instant>> full_;
  Tally injected_;
};

}  // namespace dogfs::sim
