#include "nodes/metadata/raft/slow_leader_detector.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/outcome.h"
#include "core/env/nursery.h"
#include "core/proto/raft.pb.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLookAtPaceEvery = 500ms;
constexpr Duration kPauseAfterProbes = 1500ms;
// Leadership moves only if this many consecutive probe rounds find a faster voter.
constexpr int kProbeRounds = 3;
constexpr Duration kBetweenProbeRounds = 300ms;
constexpr size_t kHeirsAskedMax = 4;  // the most candidate leaders probed for each group
constexpr Duration kLagSample = 5ms;
// A quorum wait or an event loop lag of this length triggers a speed test of the processor.
constexpr Duration kNotableQuorumWait = 5ms;
constexpr Duration kNotableLag = 2ms;
// One ping usually passes a link that loses packets, so a quick ping is followed by more.
constexpr int kPingsInTrainMax = 32;
constexpr Duration kPingTrainLasts = 100ms;
// A later ping counts only if it has waited for TCP's least retransmission timeout.
constexpr Duration kRetransmittedPing = 200ms;
// The size limits of the ping that tests whether a successor's link could carry the leader's load.
constexpr uint64_t kLoadedPingBytesMin = 8 * limits::kKiB;
constexpr uint64_t kLoadedPingBytesMax = 32 * limits::kKiB;
// A traffic shaper lets a burst through on an idle link, so a quick ping is followed by a larger.
constexpr uint64_t kBurstBytesMax = 256 * limits::kKiB;

Duration from_microseconds(uint64_t count) {
  constexpr uint64_t kMost = kRaftProbeLimit / 1us;
  return std::chrono::microseconds(std::min(count, kMost));
}

uint64_t in_microseconds(Duration time) {
  return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}

GroupId group_id(const RaftHost& host) { return host.core().options().group; }

std::vector<NodeId> voter_nodes(const RaftHost& host) {
  std::vector<NodeId> nodes;
  for (const raft::Member& voter : host.core().configuration().voters) nodes.push_back(voter.node);
  return nodes;
}

void add_responsive_voters(const RaftHost& host, std::set<NodeId>& nodes) {
  for (const raft::Member& voter : host.core().configuration().voters)
    if (voter == host.core().self() || !host.core().is_silent(voter)) nodes.insert(voter.node);
}

ServerTimes completed_times(ServerTimes known, const ServerTimes& others) {
  known.insert(others.begin(), others.end());
  return known;
}

bool is_stable_leader(const RaftHost* host) {
  return host->leading() && !host->core().configuration().joint();
}

bool has_voter_to_probe(const RaftHost* host) {
  std::set<NodeId> heard;
  if (is_stable_leader(host)) add_responsive_voters(*host, heard);
  return heard.size() > 1;
}

}  // namespace

Task<> SlowLeaderDetector::run() {
  co_await nursery(env_, [this](Nursery& children) {
    children.spawn(port_.run());
    children.spawn(watch_port());
    children.spawn(watch_link());
    return watch_commits();
  });
}

Task<> SlowLeaderDetector::watch_commits() {
  for (;;) {
    const Instant due = env_.now() + kLookAtPaceEvery;
    co_await env_.sleep_until(due);
    Duration longest{};
    for (RaftHost* host : raft_.groups().hosts()) {
      const Duration wait = host->started() ? host->take_quorum_wait() : Duration();
      if (wait > longest && host->leading()) longest = wait;
    }
    if (longest >= kNotableQuorumWait || env_.now() - due >= kNotableLag)
      co_await check_processor();
    if (longest < kSlowLeaderMargin) continue;
    std::vector<RaftHost*> hosts = raft_.groups().hosts();
    std::erase_if(hosts, [](const RaftHost* host) { return !host->started(); });
    // If no voter answers, look again soon: links that have just slowed are quiet for a round trip.
    if (std::ranges::none_of(hosts, has_voter_to_probe)) continue;
    std::map<GroupId, Successor> heirs = co_await find_heirs(hosts);
    for (int round = 1; round < kProbeRounds && !heirs.empty(); ++round) {
      co_await env_.sleep(kBetweenProbeRounds);
      std::erase_if(hosts, [&](RaftHost* host) { return !heirs.contains(group_id(*host)); });
      heirs = co_await find_heirs(hosts);
    }
    co_await nursery(env_, [&](Nursery& children) {
      for (RaftHost* host : hosts)
        if (heirs.contains(group_id(*host)))
          children.spawn(hand_over(*host, heirs.at(group_id(*host))));
      return children.join();
    });
    co_await env_.sleep(kPauseAfterProbes);
  }
}

// All commit times use the same sync times, so a disk's short stall favours nobody.
Task<std::map<GroupId, SlowLeaderDetector::Successor>> SlowLeaderDetector::find_heirs(
    std::vector<RaftHost*> hosts) {
  std::erase_if(hosts, std::not_fn(is_stable_leader));
  std::set<NodeId> peers;
  for (const RaftHost* host : hosts) add_responsive_voters(*host, peers);
  const Instant begun = env_.now();
  const uint64_t moved_before = bytes_moved();
  const PeerTimings own = co_await measure_peers(peers);
  const uint64_t bytes_per_ms =
      (bytes_moved() - moved_before) / static_cast<uint64_t>(1 + to_ms(env_.now() - begun));
  uint64_t load_bytes = 0;  // the bytes that this server transfers during one commit
  std::erase_if(hosts, std::not_fn(is_stable_leader));
  // Include all voters: a successor may reach some that this leader does not.
  for (const RaftHost* host : hosts)
    for (const NodeId voter : voter_nodes(*host)) peers.insert(voter);
  ServerTimes no_delay;
  for (const NodeId peer : peers) no_delay[peer] = {};
  const ServerTimes best_syncs = completed_times(own.syncs, no_delay);

  std::set<NodeId> candidates;
  for (const RaftHost* host : hosts) {
    std::vector<NodeId> voters = voter_nodes(*host);
    const Duration time = commit_time(self(), voters, own.round_trips, own.syncs);
    if (!is_much_faster(commit_time(self(), voters, no_delay, best_syncs), time)) continue;
    load_bytes = std::max(
        {load_bytes, bytes_per_ms * static_cast<uint64_t>(to_ms(time)), queued_bytes(time)});
    std::erase_if(voters, [&](NodeId voter) {
      return !own.round_trips.contains(voter) || own.unfit.contains(voter) ||
             !is_much_faster(own.syncs.at(voter), time);
    });
    for (size_t i = 0; i < kHeirsAskedMax && !voters.empty(); ++i) {
      const auto drawn =
          voters.begin() + static_cast<ptrdiff_t>(env_.random().below(voters.size()));
      candidates.insert(*drawn);
      voters.erase(drawn);
    }
  }
  std::map<NodeId, PeerTimings> theirs;
  co_await nursery(env_, [&](Nursery& children) {
    for (const NodeId candidate : candidates)
      children.spawn(ask_round_trips(candidate, peers, theirs, load_bytes));
    return children.join();
  });

  std::map<GroupId, Successor> heirs;
  for (RaftHost* host : hosts) {
    if (!is_stable_leader(host)) continue;
    std::vector<NodeId> voters = voter_nodes(*host);
    const Duration time = commit_time(self(), voters, own.round_trips, own.syncs);
    std::vector<NodeId> faster;
    for (const NodeId voter : voters) {
      if (!theirs.contains(voter)) continue;
      const Duration other = commit_time(voter, voters, theirs.at(voter).round_trips,
                                         completed_times(own.syncs, theirs.at(voter).syncs));
      if (is_much_faster(std::max(other, own.syncs.at(voter)), time)) faster.push_back(voter);
    }
    if (!faster.empty())
      heirs[group_id(*host)] = {faster[env_.random().below(faster.size())], time};
  }
  co_return heirs;
}

std::set<NodeId> SlowLeaderDetector::other_voters_heard(const std::vector<RaftHost*>& hosts) {
  std::set<NodeId> peers;
  for (const RaftHost* host : hosts) {
    if (!host->started() || !host->leading()) continue;
    for (const raft::Member& voter : host->core().configuration().voters)
      if (voter != host->core().self() && !host->core().is_silent(voter)) peers.insert(voter.node);
  }
  return peers;
}

Task<> SlowLeaderDetector::hand_over_to_any(std::set<NodeId> heirs, Successor how) {
  co_await nursery(env_, [&](Nursery& children) {
    for (RaftHost* host : raft_.groups().hosts()) {
      std::vector<NodeId> voters;
      for (const NodeId voter : other_voters_heard({host}))
        if (heirs.contains(voter)) voters.push_back(voter);
      if (voters.empty()) continue;
      how.node = voters[env_.random().below(voters.size())];
      children.spawn(hand_over(*host, how));
    }
    return children.join();
  });
}

// Raft abandons a leadership transfer after an election timeout. That may be less than the
// successor needs to confirm the last entries over slow links, so the transfer is renewed. On a
// link that loses packets, one exchange may stall for far longer than the probes did.
Task<> SlowLeaderDetector::hand_over(RaftHost& host, Successor heir) {
  if (!is_stable_leader(&host)) co_return;
  const std::vector<raft::Member> voters = host.core().configuration().voters;
  const auto member = std::ranges::find(voters, heir.node, &raft::Member::node);
  if (member == voters.end()) co_return;
  if (heir.cause == Cause::kPort)
    env_.log().warning(
        "this server hands group {} to node {}, because its own link drops large packets; compare "
        "this machine's MTU with that of its switch port",
        group_id(host), heir.node);
  else if (heir.cause == Cause::kLink)
    env_.log().warning(
        "this server hands group {} to node {}, because its replies fill its link and that node's "
        "link is much wider; check the speed of this server's network link",
        group_id(host), heir.node);
  else if (heir.cause == Cause::kProcessor)
    env_.log().warning(
        "this server hands group {} to node {}, whose processor is much faster; check this "
        "machine's load and its CPU limits",
        group_id(host), heir.node);
  else
    env_.log().warning(
        "this server needs {} ms to commit an entry of group {}, and hands the group to node {}, "
        "which is much faster; check this server's network links",
        to_ms(heir.leader_time), group_id(host), heir.node);
  ++handovers_;
  host.note_slow_handover();
  const Term term = host.core().term();
  const Instant until = env_.now() + std::max(heir.leader_time + kSlowLeaderMargin, waits::kAnswer);
  while (host.leading() && host.core().term() == term && env_.now() < until) {
    host.transfer_leadership(*member);
    co_await env_.sleep_until(std::max(host.next_tick(), env_.now() + kLagSample));
  }
}

Task<bool> SlowLeaderDetector::would_be_slow(RaftHost& host, NodeId successor) {
  std::set<NodeId> peers;
  add_responsive_voters(host, peers);
  const std::vector<NodeId> voters = voter_nodes(host);
  const PeerTimings own = co_await measure_peers(peers);
  if (own.were_slow.contains(successor) && co_await has_slow_processor(successor)) co_return true;
  if (own.were_slow.contains(successor) && co_await has_narrow_link(successor, peers))
    co_return true;
  if (own.unfit.contains(successor)) {
    const std::set<NodeId> asked{successor};
    if (co_await port_.blocked_among(asked) == asked) co_return true;
  }
  std::map<NodeId, PeerTimings> theirs;
  co_await ask_round_trips(successor, peers, theirs);
  // An older build reports no timings, so it counts as slow only if it did not answer the ping.
  if (!theirs.contains(successor)) co_return !own.round_trips.contains(successor);
  co_return is_much_faster(
      commit_time(self(), voters, own.round_trips, own.syncs),
      commit_time(successor, voters, theirs.at(successor).round_trips, own.syncs));
}

// --- Probes ---

// A server that is busy sends and notices its pings late. Its successor would be just as busy, so
// that delay does not count.
Task<SlowLeaderDetector::PeerTimings> SlowLeaderDetector::measure_peers(std::set<NodeId> peers) {
  PeerTimings found;
  Duration lag{};
  peers.erase(self());
  co_await nursery(env_, [&](Nursery& children) {
    children.spawn(measure_own_lag(lag));
    return nursery(env_, [&](Nursery& pings) { return ping_all(pings, peers, found); });
  });
  for (auto& [peer, time] : found.round_trips) time -= std::min(time, 3 * lag);
  found.syncs[self()] = own_sync_time();
  co_return found;
}

Task<> SlowLeaderDetector::measure_own_lag(Duration& longest) {
  for (;;) {
    const Instant due = env_.now() + kLagSample;
    co_await env_.sleep_until(due);
    longest = std::max(longest, env_.now() - due);
  }
}

Task<> SlowLeaderDetector::ping_all(Nursery& children, std::set<NodeId> peers, PeerTimings& found) {
  for (const NodeId peer : peers) children.spawn(ping(peer, found));
  co_await children.join();
}

Task<> SlowLeaderDetector::ping(NodeId peer, PeerTimings& found) {
  const Address address = raft_.peers().address(peer);
  if (address.host.empty()) co_return;
  const Instant end = env_.now() + kPingTrainLasts;
  for (int i = 0; i < kPingsInTrainMax && env_.now() < end; ++i) {
    const Instant sent = env_.now();
    const auto reply = co_await raft_.client().call<proto::RaftProbeReply>(
        address, rpc::Method::kRaftProbe, proto::RaftProbeRequest(), kRaftProbeLimit);
    // Only a missing reply is a failure. An older build's refusal still measures the round trip.
    if (!reply && is_transient(reply.error())) {
      found.round_trips.erase(peer);
      found.syncs.erase(peer);
      co_return;
    }
    const Duration took = env_.now() - sent;
    if (i == 0 || took >= kRetransmittedPing) found.round_trips[peer] = took;
    found.syncs[peer] = from_microseconds(reply ? reply->message.sync_microseconds() : 0);
    if (!reply || reply->message.unfit()) found.unfit.insert(peer);
    if (reply && reply->message.was_slow()) found.were_slow.insert(peer);
  }
}

Task<> SlowLeaderDetector::ask_round_trips(NodeId server, std::set<NodeId> peers,
                                           std::map<NodeId, PeerTimings>& all,
                                           uint64_t load_bytes) {
  const Address address = raft_.peers().address(server);
  if (address.host.empty()) co_return;
  proto::RaftProbeRequest request;
  for (const NodeId peer : peers) request.add_peers(peer.value);
  request.set_load_bytes(load_bytes);
  const auto reply = co_await raft_.client().call<proto::RaftProbeReply>(
      address, rpc::Method::kRaftProbe, std::move(request),
      raft_.host().stretched(2 * kRaftProbeLimit, round_trips::kGroupCall));
  if (!reply) co_return;
  PeerTimings& found = all[server];
  for (const proto::RaftRoundTrip& trip : reply->message.round_trips()) {
    found.round_trips[NodeId(trip.node())] = from_microseconds(trip.microseconds());
    found.syncs[NodeId(trip.node())] = from_microseconds(trip.sync_microseconds());
  }
}

// Estimates how long `bytes` take on this server's link. A leader's own traffic may fill its link,
// and would equally slow a successor whose link is no faster.
Task<Duration> SlowLeaderDetector::transfer_time(uint64_t bytes, ServerTimes round_trips) {
  if (bytes < kLoadedPingBytesMin || round_trips.empty()) co_return Duration();
  const auto nearest = std::ranges::min_element(round_trips, {}, &ServerTimes::value_type::second);
  uint64_t sample = 0;
  Duration extra{};
  for (const uint64_t most : {kLoadedPingBytesMax, kBurstBytesMax}) {
    if (sample == bytes || extra >= kSlowLeaderMargin) break;
    sample = std::min(bytes, most);
    ServerTimes took;
    co_await time_ping(nearest->first, sample, took);
    extra = std::max(took.at(nearest->first) - nearest->second, Duration());
  }
  co_return from_microseconds(in_microseconds(extra) * std::min<uint64_t>(bytes, limits::kGiB) /
                              sample);
}

uint64_t SlowLeaderDetector::bytes_moved() const {
  const auto sum = [](const rpc::Stats& stats) { return stats.bytes_sent + stats.bytes_received; };
  return sum(raft_.client().stats()) + (server_ != nullptr ? sum(server_->stats()) : 0);
}

void SlowLeaderDetector::register_with(rpc::Server& server) {
  server_ = &server;
  server.handle(rpc::Method::kRaftProbe,
                [this](rpc::Call call) { return answer(std::move(call)); });
}

Task<Result<rpc::Reply>> SlowLeaderDetector::answer(rpc::Call call) {
  proto::RaftProbeRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (static_cast<size_t>(request.peers_size()) > limits::kNodesMax)
    co_return fail(Code::kTooLarge, "a probe names at most {} servers", limits::kNodesMax);
  std::set<NodeId> peers;
  for (const uint32_t peer : request.peers()) peers.emplace(peer);
  proto::RaftProbeReply reply;
  if (!peers.empty()) {
    const PeerTimings found = co_await measure_peers(std::move(peers));
    ServerTimes others = found.round_trips;
    others.erase(call.peer.identity.node);
    const Duration loaded = co_await transfer_time(request.load_bytes(), std::move(others));
    for (const auto& [peer, time] : found.round_trips) {
      proto::RaftRoundTrip& trip = *reply.add_round_trips();
      trip.set_node(peer.value);
      trip.set_microseconds(in_microseconds(time + loaded));
      trip.set_sync_microseconds(in_microseconds(found.syncs.at(peer)));
    }
  }
  if (request.test_processor())
    reply.set_processor_microseconds(in_microseconds(co_await test_own_processor()));
  reply.set_was_slow(was_slow());
  const RaftHost& root = raft_.host();
  reply.set_sync_microseconds(in_microseconds(own_sync_time()));
  reply.set_unfit(!root.started() || root.core().is_short_of_space(root.core().self()) ||
                  unfit_() || !blocked_peers_.empty());
  co_return rpc::Reply{rpc::serialize(reply), {}};
}

Duration SlowLeaderDetector::own_sync_time() {
  Duration longest{};
  for (const RaftHost* host : raft_.groups().hosts())
    longest = std::max(longest, host->sync_time());
  return longest;
}

}  // namespace dogfs::nodes
