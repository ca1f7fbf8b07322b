#include "nodes/metadata/raft/port_check.h"

#include "core/env/nursery.h"
#include "core/rpc/paths/path_verdict.h"
#include "nodes/metadata/raft/round_trips.h"

namespace dogfs::nodes {

Task<std::set<NodeId>> PortCheck::blocked_among(std::set<NodeId> peers) {
  std::set<NodeId> blocked;
  co_await nursery(env_, [&](Nursery& children) {
    for (const NodeId peer : peers) children.spawn(probe(peer, blocked));
    return children.join();
  });
  co_return blocked;
}

// Raft's own connection knows the queueing delay that an echo faces.
Task<> PortCheck::probe(NodeId peer, std::set<NodeId>& blocked) {
  const Address address = raft_.peers().address(peer);
  if (address.host.empty()) co_return;
  const Duration far = raft_.client().wait(address, {.round_trips = round_trips::kGroupCall});
  const auto verdict = co_await rpc::judge_path(env_, echoes_, {.to = address, .far = far});
  if (verdict.state == rpc::PathVerdict::State::kDropsLarge) blocked.insert(peer);
}

}  // namespace dogfs::nodes
