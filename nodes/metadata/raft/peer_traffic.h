#pragma once
// PeerTraffic: tracks the Raft entries and snapshot pieces that all groups of a server send to one
// peer. From these and the link's estimate it derives each group's share of the bandwidth, and
// whether heartbeats may be stuck behind them (README.md, "Narrow links"). Owned by RaftPeers.
// Pure.

#include <cstddef>
#include <map>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/raft/link.h"
#include "core/rpc/link_estimate.h"

namespace dogfs::nodes {

class PeerTraffic {
 public:
  void measured(const rpc::LinkEstimate& estimate, Instant now);
  void sent(GroupId group, size_t bytes, Instant now);
  void stalled(Instant now);

  const rpc::LinkEstimate& estimate() const { return estimate_; }
  // One group's share of the link.
  raft::Link link(Duration tick) const;
  size_t piece_bytes() const;

  bool may_delay_heartbeats(Instant now) const;
  // Whether to copy this heartbeat or reply to the second connection. Rate-limited per group.
  bool take_turn_to_overtake(GroupId group, Instant now);

 private:
  // One group's share of the bytes that cross in this time.
  size_t share_of(Duration time) const;

  rpc::LinkEstimate estimate_;
  Instant drained_at_ = Instant::min();  // when even a very slow link would have sent all bytes
  Instant stalled_until_ = Instant::min();
  std::map<GroupId, Instant> busy_groups_;  // when each group last sent a large message
  std::map<GroupId, Instant> overtook_at_;
};

}  // namespace dogfs::nodes
