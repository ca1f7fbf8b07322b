#include "nodes/metadata/leader/liveness.h"

#include "core/rpc/progress/peer_wait.h"

namespace dogfs::nodes {

using placement::NodeState;

Task<> Liveness::turn(Term) {
  // A leader that stood still has heard nobody, so it waits for a round of heartbeats first.
  // It may stand still again during that wait.
  const Duration round = 2 * kHeartbeatWithin + delay_;
  for (Instant due = last_look_.value_or(env_.now()); env_.now() - due >= options_.dead_after;) {
    due = env_.now() + round;
    co_await env_.sleep(round);
  }
  last_look_ = env_.now();
  std::vector<NodeId> changed;
  for (const auto& [id, node] : current().state().cluster_map().nodes())
    if (judge(node)) changed.push_back(id);
  for (const NodeId id : changed)
    if (in_term()) co_await propose_state(id);  // another leader may have heard the others
}

Task<bool> Liveness::answers(NodeId node) {
  const Instant asked = env_.now();
  const Instant until = asked + kHeartbeatWithin + delay_ + allowance(node);
  while (env_.now() < until) {
    co_await env_.sleep(kLookEvery);
    const auto heard = last_heard_.find(node);
    if (heard != last_heard_.end() && heard->second > asked) co_return true;
  }
  co_return false;
}

// Judges again: the node may have been heard while the proposals before this one were under way.
Task<> Liveness::propose_state(NodeId id) {
  const placement::Node* node = current().state().cluster_map().find(id);
  if (node == nullptr) co_return;
  const auto change = judge(*node);
  if (!change) co_return;
  env_.log().info("{} is {}", node->name, placement::state_name(change->state));
  // A refusal means that the node or the leader changed meanwhile: the next look sees it.
  if (auto done = co_await current().propose(*change); !done)
    env_.log().debug("state of node {}: {}", id, done.error());
}

// A server that has not found this leader yet may be as far away as the other metadata servers.
Duration Liveness::allowance(NodeId node) const {
  const auto known = round_trips_.find(node);
  if (known == round_trips_.end()) return group_.host().stretched({}, round_trips::kGroupCall);
  const Duration round_trip = std::min(known->second, waits::kAnswer);
  // A heartbeat may wait for a read barrier and a commit, and the next one follows its answer.
  const Duration on_its_link = rpc::is_remembered(round_trip, silence(node))
                                   ? rpc::Wait{.round_trips = round_trips::kCommit}.over(round_trip)
                                   : Duration();
  return on_its_link + group_.host().stretched({}, 2);
}

Duration Liveness::silence(NodeId node) const {
  const auto heard = last_heard_.find(node);
  return env_.now() - (heard == last_heard_.end() ? elected_ : heard->second);
}

std::optional<metadata::SetNodeState> Liveness::judge(const placement::Node& node) {
  if (node.kind != placement::NodeKind::kChunk) return std::nullopt;  // Raft watches its own
  if (node.state == NodeState::kGone || node.state == NodeState::kDraining) return std::nullopt;
  const Duration silent = silence(node.id) - allowance(node.id);
  NodeState state = NodeState::kLive;
  if (silent >= options_.suspect_after) state = NodeState::kSuspect;
  if (silent >= options_.dead_after) state = NodeState::kDead;
  // Only a heartbeat makes a server healthier. An election or a longer allowance does not.
  const bool heard_lately =
      last_heard_.contains(node.id) && silence(node.id) < options_.suspect_after;
  if (!heard_lately && state < node.state) return std::nullopt;
  if (state == node.state) return std::nullopt;
  return metadata::SetNodeState{node.id, state, node.changed};
}

}  // namespace dogfs::nodes
