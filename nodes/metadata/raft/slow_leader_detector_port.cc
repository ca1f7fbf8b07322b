// The part of SlowLeaderDetector that hands groups over because this server's port drops large
// packets.

#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/env/nursery.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/raft/slow_leader_detector.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLookAtPortEvery = 1s;
constexpr Duration kPauseAfterPortCheck = 4s;
// Healthy connections close all the time, so closures trigger a check of the port only this often.
constexpr Duration kClosedConnectionsCountEvery = 60s;

std::set<NodeId> other_voters_heard(const std::vector<RaftHost*>& hosts) {
  std::set<NodeId> peers;
  for (const RaftHost* host : hosts) {
    if (!host->started() || !host->leading()) continue;
    for (const raft::Member& voter : host->core().configuration().voters)
      if (voter != host->core().self() && !host->core().is_silent(voter)) peers.insert(voter.node);
  }
  return peers;
}

}  // namespace

// Checks the port after signs of dropped packets: connections that time out, or that callers close.
Task<> SlowLeaderDetector::watch_port() {
  const auto has_grown = [this](rpc::Reason reason, uint64_t& known) {
    const uint64_t count =
        server_ != nullptr ? server_->stats().endings[static_cast<size_t>(reason)] : 0;
    return count > std::exchange(known, count);
  };
  uint64_t silent = 0;
  uint64_t closed = 0;
  for (Instant checked = env_.now();;) {
    co_await env_.sleep(kLookAtPortEvery);
    const bool suspect = has_grown(rpc::Reason::kSilent, silent) || !blocked_peers_.empty() ||
                         (env_.now() - checked >= kClosedConnectionsCountEvery &&
                          has_grown(rpc::Reason::kLost, closed));
    if (!suspect) continue;
    co_await check_port();
    checked = env_.now();
    co_await env_.sleep(kPauseAfterPortCheck);
  }
}

// Blames this server's port only if most peers are blocked. One blocked path may be the peer's
// fault.
Task<> SlowLeaderDetector::check_port() {
  std::set<NodeId> peers = other_voters_heard(raft_.groups().hosts());
  if (peers.empty()) peers = blocked_peers_;
  std::set<NodeId> blocked;
  if (peers.size() > 1) blocked = co_await port_.blocked_among(peers);
  if (2 * blocked.size() <= peers.size()) blocked.clear();
  blocked_peers_ = blocked;
  if (blocked.empty() || other_voters_heard(raft_.groups().hosts()).empty()) co_return;

  const PeerTimings found = co_await measure_peers(blocked);
  co_await nursery(env_, [&](Nursery& children) {
    for (RaftHost* host : raft_.groups().hosts()) {
      std::vector<NodeId> heirs;
      for (const NodeId voter : other_voters_heard({host}))
        if (found.round_trips.contains(voter) && !found.unfit.contains(voter))
          heirs.push_back(voter);
      if (heirs.empty()) continue;
      children.spawn(hand_over(*host, {.node = heirs[env_.random().below(heirs.size())],
                                       .leader_time = waits::kOpinion,
                                       .cause = Cause::kPort}));
    }
    return children.join();
  });
}

}  // namespace dogfs::nodes
