#pragma once
// UsabilityWatch: fills a UsabilityRecord from the state of a simulated world, ten times per
// simulated second and whenever it is asked. So the record also knows of the faults that no
// injector makes. It causes no event and uses no random number. Owned by the run; the constructor's
// arguments outlive it.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/check/promise/usability_record.h"

namespace dogfs::sim {

class CensusTaker;
class Cluster;
class Host;
class RaftWatch;

class UsabilityWatch {
 public:
  UsabilityWatch(Cluster& cluster, const RaftWatch& raft, CensusTaker& census);
  UsabilityWatch(const UsabilityWatch&) = delete;
  UsabilityWatch& operator=(const UsabilityWatch&) = delete;

  // The calls of this machine have another time limit than the cluster's shape says.
  void set_patience(const std::string& machine, Duration limit);
  // A step has taken a message of this host out of its connection. TCP never does so, and nothing
  // is promised to that host before `until`.
  void note_struck_message(const Host& host, Instant until);
  // The worker of some mount is about to crash, and nobody can recall its leases then.
  void note_crashing_worker();
  // Brings the record up to the present moment.
  const UsabilityRecord& look();
  // The id of the host whose process is running; 0 between events.
  uint32_t running_machine() const;
  // Whether each block of a file has enough sound shards on other chunk servers than these.
  bool can_read_all_without(const std::vector<uint32_t>& servers);

 private:
  struct Seen {
    uint64_t boots = 0;
    uint64_t moves = 0;
    Instant ran{};
    Instant may_hold_leases_until{};  // that nobody can recall
    Instant misses_message_until{};
    Duration spent{};  // by the processor of its last process
    bool is_overloaded = false;
    bool is_drained = false;
    Instant may_seem_full_until{};
  };

  void look_regularly();
  void add_new_machines();
  void measure_loads();
  void read_settings();
  Hindrances hindrances_of(Host& host);
  Hindrances hindrances_of_server(Host& host) const;
  void find_paths();
  void find_voters();

  Cluster& cluster_;
  const RaftWatch& raft_;
  CensusTaker& census_;
  UsabilityRecord record_;
  Conditions now_;
  std::vector<Seen> seen_{1};                    // by host id
  std::map<Conditions::Pair, uint64_t> resets_;  // from clients to gateways
  size_t groups_ = 1;
  uint64_t terms_ = 0;  // of all groups' leaders together
  size_t seen_commands_ = 0;
  uint32_t widest_write_ = 0;  // the servers that the policy of any directory has demanded
  Duration skipped_{};
  Instant skip_ends_{};
  uint64_t regular_looks_ = 0;
};

}  // namespace dogfs::sim
