#pragma once
// SlowServers: the root leader's detection of slow disks and chunk servers. It compares the
// latencies in heartbeats (core/placement/outliers.h), tells each server which of its disks to pass
// over, and proposes the marks of whole servers in the cluster map. A new leader begins with the
// verdicts of the last one. Owned by the metadata node, which runs run(); one thread.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "core/placement/cluster_map.h"
#include "core/placement/outliers.h"
#include "core/proto/messages.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::proto {
struct DiskReports;
}

namespace dogfs::nodes {

class SlowServersTerm {
 protected:
  struct Disk {
    bool rotational = false;
    bool takes_shards = false;
  };
  struct Server {
    std::vector<Disk> disks;
    std::optional<Duration> round_trip;
    std::optional<Duration> transfer;
  };

  std::map<NodeId, Server> servers_;
  placement::Outliers links_;
  placement::Outliers transfers_;
  std::optional<Instant> transfers_suspect_;  // when a report last suggested slow transfers
  placement::Outliers solid_disks_;
  placement::Outliers hard_disks_;
  std::set<NodeId> witnesses_;       // the servers asked for latencies to compare a suspect with
  bool pulses_ = false;              // some servers send keep-alives instead of full heartbeats
  uint32_t looks_with_suspect_ = 0;  // consecutive checks that found a suspect
};

class SlowServers final : public LeaderLoopWith<SlowServersTerm> {
 public:
  // `call_for_heartbeats` requests full heartbeats from the servers that send only keep-alives.
  SlowServers(Env& env, MetadataGroup& group, std::function<void()> call_for_heartbeats)
      : LeaderLoopWith(env, group), call_for_heartbeats_(std::move(call_for_heartbeats)) {}

  void hear(const placement::Node& node, const proto::HeartbeatRequest& request);
  // Adds the verdicts to a reply that is otherwise complete. A server whose reports are needed goes
  // back to full heartbeats, because keep-alives carry no latencies.
  void answer(NodeId node, proto::HeartbeatReply& reply);
  // Adds the latencies of the server's links and of its peers to its row in the status.
  void describe(proto::DiskReports& row) const;

 private:
  Task<> turn(Term term) override;
  Duration pause() const override { return 250ms; }
  bool in_force() const;
  void update_slow_marks();
  void find_witnesses();
  bool compares_transfers() const;
  const placement::Outliers& peers_of(const Disk& disk) const;
  placement::Slowness verdict(NodeId node, const Server& server) const;
  Task<> propose_marks();

  const std::function<void()> call_for_heartbeats_;
};

}  // namespace dogfs::nodes
