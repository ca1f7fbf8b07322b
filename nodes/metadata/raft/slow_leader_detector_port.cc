// The part of SlowLeaderDetector that hands groups over because this server's port drops large
// packets.

#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/rpc/echo.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/raft/slow_leader_detector.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLookAtPortEvery = 1s;
constexpr Duration kPauseAfterPortCheck = 2s;
// Healthy connections close all the time, so closures trigger a check of the port only this often.
constexpr Duration kClosedConnectionsCountEvery = 60s;

// A slow link explains a caller's doubt, and echoes would only fill that link further.
Task<bool> has_quick_link(Env& env, RaftServer& raft, std::set<NodeId> voters) {
  if (voters.size() < 2) co_return false;
  const Address voter = raft.peers().address(*voters.begin());
  const Duration usual = raft.client().estimate(voter).round_trip_min;
  const Duration limit = waits::kRoundTrips * usual + waits::kSilentLeader;
  co_return !voter.host.empty() && co_await rpc::probe_with_hello(env, voter, limit);
}

}  // namespace

// Checks the port after signs of dropped packets: doubts, and connections that time out or close.
Task<> SlowLeaderDetector::watch_port() {
  const auto has_grown = [this](rpc::Reason reason, uint64_t& known) {
    const uint64_t count =
        server_ != nullptr ? server_->stats().endings[static_cast<size_t>(reason)] : 0;
    return count > std::exchange(known, count);
  };
  uint64_t silent = 0;
  uint64_t closed = 0;
  for (Instant checked = env_.now();;) {
    bool is_doubted = co_await doubted_.wait_for(kLookAtPortEvery);
    if (is_doubted &&
        !co_await has_quick_link(env_, raft_, other_voters_heard(raft_.groups().hosts()))) {
      is_doubted = false;
      co_await env_.sleep(kPauseAfterPortCheck);
      doubted_.reset();
    }
    const bool suspect = has_grown(rpc::Reason::kSilent, silent) || is_doubted ||
                         !blocked_peers_.empty() ||
                         (env_.now() - checked >= kClosedConnectionsCountEvery &&
                          has_grown(rpc::Reason::kLost, closed));
    if (!suspect) continue;
    co_await check_port();
    checked = env_.now();
    doubted_.reset();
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
  std::erase_if(blocked, [&](NodeId voter) {
    return !found.round_trips.contains(voter) || found.unfit.contains(voter);
  });
  co_await hand_over_to_any(blocked, {.leader_time = waits::kOpinion, .cause = Cause::kPort});
}

}  // namespace dogfs::nodes
