#pragma once
// Liveness: the leader's judgement of which servers are there. It measures silence on its own
// monotonic clock, counted from the later of its election and the last heartbeat, and proposes
// state changes of the cluster map; the entries decide. Owned by the metadata node, which runs
// run().

#include <algorithm>
#include <map>
#include <optional>

#include "core/rpc/waits.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

struct LivenessOptions {
  Duration suspect_after = waits::kSuspectAfter;  // of silence; then a server gets no new shards
  Duration dead_after = waits::kDeadAfter;        // then its shards count as missing
};

class LivenessTerm {
 protected:
  std::map<NodeId, Instant> last_heard_;  // since the election
  std::map<NodeId, Duration> round_trips_;
  std::optional<Instant> last_look_;
};

class Liveness final : public LeaderLoopWith<LivenessTerm> {
 public:
  Liveness(Env& env, MetadataGroup& group, LivenessOptions options = {})
      : LeaderLoopWith(env, group), options_(options), elected_(env.now()) {}

  // A heartbeat or registration of this node arrived.
  void heard(NodeId node, Duration ago = {}) { last_heard_[node] = env_.now() - ago; }
  // As the node has measured it to this leader.
  void note_round_trip(NodeId node, Duration time) { round_trips_[node] = time; }
  // Silent for so long, whatever the cluster map says of it.
  bool dead(NodeId node) const { return silence(node) >= options_.dead_after + allowance(node); }
  // For longer than a server that runs.
  bool silent(NodeId node) const {
    return silence(node) >= options_.suspect_after + allowance(node);
  }
  // Since its last heartbeat, or since the election.
  Duration silence(NodeId node) const;
  Duration until_dead(NodeId node) const {
    return std::max(options_.dead_after + allowance(node) - silence(node), Duration());
  }
  // Waits for a heartbeat of this node, as long as one may take.
  Task<bool> answers(NodeId node);
  // From now on other metadata servers pass signs of life on, which then arrive so much later.
  void allow_for(Duration delay) { delay_ = delay; }

 private:
  static constexpr Duration kHeartbeatWithin = 750ms;
  static constexpr Duration kLookEvery = 250ms;

  void note_election() override { elected_ = env_.now(); }
  Task<> turn(Term term) override;
  Duration pause() const override { return kLookEvery; }
  // How much later a heartbeat may come over slow links.
  Duration allowance(NodeId node) const;
  Task<> propose_state(NodeId id);
  std::optional<metadata::SetNodeState> judge(const placement::Node& node);

  const LivenessOptions options_;
  Instant elected_;
  Duration delay_{};
};

}  // namespace dogfs::nodes
