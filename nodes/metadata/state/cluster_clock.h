#pragma once
// ClusterClock: the cluster's time on one metadata server (README.md). It asks other servers for
// their clocks at the start, when its own clock steps, and once a minute. Below cluster version 17
// it gives the machine's own time. Owned by the metadata node; one thread.

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/env/event.h"
#include "core/env/nursery.h"
#include "core/env/repeated_warning.h"
#include "core/rpc/client.h"
#include "core/rpc/server.h"
#include "nodes/metadata/raft/raft_peers.h"
#include "nodes/metadata/state/clock_vote.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class ClusterClock {
 public:
  // Registers itself as the clock of the root group `root`.
  ClusterClock(Env& env, MetadataGroup& root, RaftPeers& peers, rpc::Client& client);

  void register_with(rpc::Server& server);
  // Keeps the cluster's time up to date, until cancelled.
  Task<> run();

  // Whether the clock was compared with other servers' clocks since the start, and since it last
  // jumped.
  bool is_checked() const;
  // Waits until is_checked(): a round trip, or about a second if servers do not answer.
  Task<> check();
  WallTime stamp() const;
  std::optional<WallTime> trusted() const;
  void describe(Metrics& metrics) const;

 private:
  struct ClockPeer {
    std::string voter;  // who gets one vote: the peer's machine, or its address if all share one
    Address address;
  };
  struct Poll {
    ClockVote::Voters voters = ClockVote::Voters::kProcesses;
    std::vector<ClockPeer> witnesses = {};
    std::map<std::string, Duration> answers = {};  // the clock offset that each voter reported
    size_t open = 0;
  };

  bool in_force() const;
  Duration own_offset() const;
  WallTime time_at(Duration offset) const;
  std::vector<Duration> readings(const Poll& poll) const;
  bool is_undecided(const Poll& poll) const;
  Poll plan_poll() const;
  Task<> keep_voting();
  Task<> vote();
  Task<> poll_enough_peers(Nursery& calls, Poll& poll);
  Task<> ask(ClockPeer witness, Poll& poll);
  Task<> load_count();
  Task<> keep_saving_count();
  Task<Result<rpc::Reply>> answer_time_request();
  Task<Result<rpc::Reply>> accept_time();

  Env& env_;
  MetadataGroup& root_;
  RaftPeers& peers_;
  rpc::Client& client_;
  ClockVote vote_;
  std::optional<ClockVote::Offsets> offsets_;
  Duration own_at_vote_{};
  std::optional<size_t> alone_among_;  // the number of servers in the map, if none of them answered
  size_t votes_ = 0;
  Instant next_vote_;
  Event wanted_{env_};
  Event answered_{env_};
  Event voted_{env_};
  Event count_changed_{env_};
  RepeatedWarning complaint_{env_};
};

}  // namespace dogfs::nodes
