#pragma once
// SlowLeaderDetector: hands a group over when another voter would commit several times faster than
// this leader, or has a much faster processor, or a much wider link for the replies, or when this
// server's port drops large packets. It also answers the probes of other servers (README.md). Owned
// by the metadata node; one thread.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/env/event.h"
#include "core/rpc/server.h"
#include "nodes/metadata/raft/commit_time.h"
#include "nodes/metadata/raft/port_check.h"
#include "nodes/metadata/raft/raft_server.h"

namespace dogfs::nodes {

class SlowLeaderDetector {
 public:
  // `unfit` says that this server should not lead, however fast it is.
  SlowLeaderDetector(Env& env, RaftServer& raft, std::function<bool()> unfit)
      : env_(env), raft_(raft), unfit_(std::move(unfit)) {}

  void register_with(rpc::Server& server);
  // Watches for slow leadership, and transfers it, until cancelled.
  Task<> run();

  // Whether `successor` would lead this group so slowly that it would hand the group back.
  Task<bool> would_be_slow(RaftHost& host, NodeId successor);
  // A caller doubts that this server answers. Its request may be stuck in this server's port.
  void note_doubt() { doubted_.set(); }
  uint64_t handovers() const { return handovers_; }

 private:
  // What one server measured of others.
  struct PeerTimings {
    ServerTimes round_trips;
    ServerTimes syncs;
    std::set<NodeId> unfit;
    std::set<NodeId> were_slow;  // peers that lately gave up leadership for their processor or link
  };
  struct PingPair {
    Duration queue;   // how long the empty ping waited
    Duration spread;  // how much longer the loaded ping took
  };
  enum class Cause : uint8_t { kCommitTime, kProcessor, kPort, kLink };
  struct Successor {
    NodeId node{};
    Duration leader_time;
    Cause cause = Cause::kCommitTime;
  };

  Task<> watch_commits();
  Task<std::map<GroupId, Successor>> find_heirs(std::vector<RaftHost*> hosts);
  Task<> hand_over(RaftHost& host, Successor heir);
  // Hands each group to one of its voters among `heirs`, which is drawn as the node of `how`.
  Task<> hand_over_to_any(std::set<NodeId> heirs, Successor how);
  static std::set<NodeId> other_voters_heard(const std::vector<RaftHost*>& hosts);
  Task<PeerTimings> measure_peers(std::set<NodeId> peers);
  Task<> ping_all(Nursery& children, std::set<NodeId> peers, PeerTimings& found);
  Task<> ping(NodeId peer, PeerTimings& found);
  Task<> measure_own_lag(Duration& longest);
  Task<> ask_round_trips(NodeId server, std::set<NodeId> peers, std::map<NodeId, PeerTimings>& all,
                         uint64_t load_bytes = 0);
  Task<Duration> transfer_time(uint64_t bytes, ServerTimes round_trips);
  // The bytes that this server has sent and received so far.
  uint64_t bytes_moved() const;
  Task<Result<rpc::Reply>> answer(rpc::Call call);
  Duration own_sync_time();
  // The checks for dropped large packets, defined in slow_leader_detector_port.cc.
  Task<> watch_port();
  Task<> check_port();
  // The checks for a narrow link, defined in slow_leader_detector_link.cc.
  Task<> watch_link();
  uint64_t reply_bytes() const;
  uint64_t queued_bytes(Duration wait) const;
  Task<std::optional<Duration>> congested_link_time(std::set<NodeId> peers);
  Task<PingPair> ping_in_pairs(std::set<NodeId> peers, uint64_t bytes);
  Task<> time_ping(NodeId peer, uint64_t bytes, ServerTimes& times, Duration after = {});
  Task<ServerTimes> link_times(std::set<NodeId> servers, std::set<NodeId> peers);
  Task<> transfer_to_wider_link(std::set<NodeId> peers, Duration own_time);
  Task<bool> has_narrow_link(NodeId server, std::set<NodeId> peers);
  // The checks for a slow processor, defined in slow_leader_detector_processor.cc.
  Task<> check_processor();
  Task<std::set<NodeId>> faster_processors(std::set<NodeId> peers);
  Task<> transfer_to_faster_server(RaftHost& host, std::set<NodeId> faster);
  Task<bool> has_slow_processor(NodeId peer);
  Task<> test_processor(NodeId server, ServerTimes& times);
  Task<Duration> test_own_processor();
  // Whether this server has lately given up leadership for a slow processor or a narrow link.
  bool was_slow() const;
  NodeId self() const { return raft_.identity().node; }

  Env& env_;
  RaftServer& raft_;
  const std::function<bool()> unfit_;
  const rpc::Server* server_ = nullptr;
  PortCheck port_{env_, raft_};
  Event doubted_{env_};
  std::set<NodeId> blocked_peers_;  // empty unless this server's port drops large packets
  uint64_t handovers_ = 0;
  Instant found_narrow_ = Instant::min();  // when replies last filled this server's narrow link
  Duration long_reply_time_{};             // on that link
  Instant next_processor_test_ = Instant::min();
  std::optional<Instant> left_as_slow_;
  Duration processor_pause_{};  // the pause in speed tests after a handover for a slow processor
};

}  // namespace dogfs::nodes
