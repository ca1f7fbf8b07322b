// The part of SlowLeaderDetector that hands groups over because this server's replies fill its
// narrow link. Commits may be quick meanwhile: a lone client waits for each reply before it asks
// again, so its requests meet no queue.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/env/nursery.h"
#include "nodes/metadata/raft/slow_leader_detector.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLookAtLinkEvery = 250ms;
constexpr Duration kPauseAfterWideLink = 2s;
constexpr Duration kPauseAfterNarrowLink = 10s;
constexpr Duration kNarrowLinkMemory = 1min;
// Fewer bytes of replies between two looks are not worth a ping.
constexpr uint64_t kNotableReplyBytes = 16 * limits::kKiB;
constexpr Duration kNotableQueue = 5ms;
constexpr int kLinkRounds = 3;
constexpr Duration kBetweenLinkRounds = 30ms;
// Within TCP's initial window, so that the distance does not count.
constexpr uint64_t kTrailingPingBytes = 10 * limits::kKiB;
// Keeps the two pings of a pair out of one TLS record.
constexpr Duration kBetweenPairedPings = 1ms;
// Links are compared by their time for a long reply. One that needs less than this is not narrow.
constexpr uint64_t kLongReplyBytes = 256 * limits::kKiB;
constexpr Duration kNarrowLinkTime = 100ms;
constexpr Duration kNarrowTransferLasts = 1s;

Duration long_reply_time(uint64_t bytes, Duration took) {
  return took * static_cast<int64_t>(kLongReplyBytes) / static_cast<int64_t>(bytes + 1);
}

Duration least_of(const ServerTimes& times) {
  return std::ranges::min_element(times, {}, &ServerTimes::value_type::second)->second;
}

}  // namespace

Task<> SlowLeaderDetector::watch_link() {
  for (;;) {
    const uint64_t before = reply_bytes();
    co_await env_.sleep(kLookAtLinkEvery);
    if (reply_bytes() - before < kNotableReplyBytes) continue;
    const std::set<NodeId> peers = other_voters_heard(raft_.groups().hosts());
    // An heir shows the width of its link towards a third server.
    if (peers.size() < 2) continue;
    const auto time = co_await congested_link_time(peers);
    if (!time) continue;
    const bool narrow = *time >= kNarrowLinkTime;
    if (narrow) {
      found_narrow_ = env_.now();
      long_reply_time_ = *time;
      co_await transfer_to_wider_link(peers, *time);
    }
    co_await env_.sleep(narrow ? kPauseAfterNarrowLink : kPauseAfterWideLink);
  }
}

uint64_t SlowLeaderDetector::reply_bytes() const {
  return server_ != nullptr ? server_->stats().bytes_sent : 0;
}

// The bytes of this server's own replies that would explain `wait`; zero unless its link is narrow.
// The counters of traffic miss them, because a socket takes a whole reply at once.
uint64_t SlowLeaderDetector::queued_bytes(Duration wait) const {
  if (found_narrow_ < env_.now() - kNarrowLinkMemory) return 0;
  return std::max(kTrailingPingBytes, kLongReplyBytes * static_cast<uint64_t>(to_ms(wait)) /
                                          static_cast<uint64_t>(to_ms(long_reply_time_)));
}

// This server's time for a long reply, at the best rate that its link has shown. Nothing unless the
// pings to all peers mostly wait in a queue: a client's narrow link delays none of them.
Task<std::optional<Duration>> SlowLeaderDetector::congested_link_time(std::set<NodeId> peers) {
  const Instant begun = env_.now();
  const uint64_t before = reply_bytes();
  Duration best = Duration::max();
  for (int lead = 0, queued = 0; queued < kLinkRounds; co_await env_.sleep(kBetweenLinkRounds)) {
    const PingPair least = co_await ping_in_pairs(peers, queued > 0 ? kTrailingPingBytes : 0);
    const bool waited = least.queue >= kNotableQueue;
    lead += waited ? 1 : -1;
    if (lead < 0) co_return std::nullopt;
    if (waited && queued++ > 0)
      best = std::min(best, long_reply_time(kTrailingPingBytes, least.spread));
  }
  co_return std::min(best, long_reply_time(reply_bytes() - before, env_.now() - begun));
}

// Sends each peer an empty ping, and right behind it a ping of `bytes`, unless that is zero. Both
// wait in the same queue. Returns the least times of all peers, without this server's own lag.
Task<SlowLeaderDetector::PingPair> SlowLeaderDetector::ping_in_pairs(std::set<NodeId> peers,
                                                                     uint64_t bytes) {
  ServerTimes empty;
  ServerTimes loaded;
  Duration lag{};
  co_await nursery(env_, [&](Nursery& children) {
    children.spawn(measure_own_lag(lag));
    return nursery(env_, [&](Nursery& pings) {
      for (const NodeId peer : peers) {
        pings.spawn(time_ping(peer, 0, empty));
        if (bytes > 0) pings.spawn(time_ping(peer, bytes, loaded, kBetweenPairedPings));
      }
      return pings.join();
    });
  });
  PingPair least{.queue = kRaftProbeLimit, .spread = kRaftProbeLimit};
  for (const auto& [peer, took] : empty) {
    const Duration distance = raft_.client().estimate(raft_.peers().address(peer)).round_trip_min;
    least.queue = std::min(least.queue, took - distance - lag);
    if (bytes > 0) least.spread = std::min(least.spread, loaded.at(peer) - took - lag);
  }
  co_return least;
}

Task<> SlowLeaderDetector::time_ping(NodeId peer, uint64_t bytes, ServerTimes& times,
                                     Duration after) {
  if (after > Duration()) co_await env_.sleep(after);
  const Instant sent = env_.now();
  // Ignore the result: only the time counts, and a refusal takes just as long.
  (void)co_await raft_.client().call(raft_.peers().address(peer), rpc::Method::kRaftProbe, Buffer(),
                                     kRaftProbeLimit, Buffer::take(std::string(bytes, '0')));
  times[peer] = env_.now() - sent;
}

// The time that each of `servers` needs for a long reply, as measured towards one of `peers`.
Task<ServerTimes> SlowLeaderDetector::link_times(std::set<NodeId> servers, std::set<NodeId> peers) {
  peers.erase(self());
  std::map<NodeId, PeerTimings> theirs;
  co_await nursery(env_, [&](Nursery& children) {
    for (const NodeId server : servers)
      children.spawn(ask_round_trips(server, peers, theirs, kLongReplyBytes));
    return children.join();
  });
  ServerTimes times;
  for (const auto& [server, found] : theirs)
    if (!found.round_trips.empty()) times[server] = least_of(found.round_trips);
  co_return times;
}

Task<> SlowLeaderDetector::transfer_to_wider_link(std::set<NodeId> peers, Duration own_time) {
  const PeerTimings found = co_await measure_peers(peers);
  std::set<NodeId> wider;
  for (const auto& [peer, round_trip] : found.round_trips)
    if (!found.unfit.contains(peer) && !found.were_slow.contains(peer)) wider.insert(peer);
  const ServerTimes times = co_await link_times(wider, peers);
  std::erase_if(wider, [&](NodeId peer) {
    return !times.contains(peer) || !is_much_faster(times.at(peer), own_time) ||
           !is_much_faster(found.syncs.at(peer), own_time);
  });
  if (wider.empty()) co_return;
  // All links may have become wide again since this server measured its own.
  const PingPair again = co_await ping_in_pairs(peers, kTrailingPingBytes);
  if (again.queue < kNotableQueue &&
      long_reply_time(kTrailingPingBytes, again.spread) < kNarrowLinkTime)
    co_return;
  const uint64_t before = handovers_;
  co_await hand_over_to_any(wider, {.leader_time = kNarrowTransferLasts, .cause = Cause::kLink});
  if (handovers_ != before) left_as_slow_ = env_.now();
}

Task<bool> SlowLeaderDetector::has_narrow_link(NodeId server, std::set<NodeId> peers) {
  const std::set<NodeId> asked{server};
  const ServerTimes times = co_await link_times(asked, std::move(peers));
  co_return times.contains(server) && times.at(server) >= kNarrowLinkTime;
}

}  // namespace dogfs::nodes
