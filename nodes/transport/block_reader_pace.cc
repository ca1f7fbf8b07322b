// The part of BlockReader that assesses the network: which replica is near, and which read is late.

#include <algorithm>
#include <utility>

#include "core/rpc/client.h"
#include "core/rpc/pending_call.h"
#include "nodes/transport/block_reader.h"
#include "nodes/transport/links/link_rules.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/server_name.h"

namespace dogfs::nodes {
namespace {

// Replicas within twice the shortest round trip and this margin are equally near, and share reads.
constexpr Duration kEquallyNearMargin = 2ms;
// After this many failures per shard, progress no longer extends a read, or it might never end.
constexpr size_t kForgivenFailuresPerShard = 3;
// The probes of a read together fetch this share of its length, or the minimum each.
constexpr uint64_t kBytesPerProbed = 20;
constexpr uint64_t kProbeBytesMin = 16 * limits::kKiB;
// On a narrow link less suffices: the bytes that the present rate moves in this time, or in these
// round trips, but enough to keep a connection busy.
constexpr Duration kProbedTime = 125ms;
constexpr int kProbedRoundTrips = 4;
constexpr uint64_t kBusyProbeBytes = limits::kSharedReadBytesMax + (4 * limits::kKiB);
// A long read is expected to reach this share of its present rate, since TCP speeds up on a link
// with room. So a hedge, which repeats all bytes, is not sent for a gain that may vanish.
constexpr uint64_t kHopedRatePercent = 150;
// A finished read counts as slow only if other shards would have saved this much time.
constexpr Duration kSavedTimeMin = 100ms;

// Before its first handshake, a server is taken to be as far away as the last that answered.
bool is_wide_area(rpc::Client& rpc, const Address& server) {
  const Duration measured = rpc.estimate(server).round_trip_min;
  return (measured > Duration() ? measured : rpc.own_link().round_trip) >= rpc::kWideAreaRoundTrip;
}

}  // namespace

rpc::LinkEstimate BlockReader::link_to(const metadata::LocatedShard& shard) const {
  const auto address = Address::parse(shard.address);
  return address ? parts_.reads.rpc().estimate(*address) : rpc::LinkEstimate();
}

// Connects to the replicas of unknown distance, and waits while they could still prove the nearest.
Task<> BlockReader::order_by_distance() {
  rpc::Client& rpc = parts_.reads.rpc();
  std::map<uint32_t, Duration> distances;
  Duration nearest = parts_.hedge;
  for (;;) {
    const Instant now = parts_.env.now();
    Instant probed = Instant::min();
    for (const metadata::LocatedShard& replica : block_.shards) {
      Duration& distance = distances[replica.index] = Duration::max();
      const auto address = Address::parse(replica.address);
      if (!address) continue;
      if (const auto link = rpc.estimate(*address); link.round_trip_min > Duration()) {
        distance = link.local ? Duration() : link.round_trip_min;
        nearest = std::min(nearest, distance);
      } else if (replica.state == placement::NodeState::kLive) {
        rpc.prepare(*address);
        if (!rpc.refusal(*address))
          probed = std::max(probed, parts_.health.first_probed(replica.node, now));
      }
    }
    const Instant until = probed + nearest + kEquallyNearMargin;
    if (now >= until) break;
    co_await rpc.own_link().probed.wait_until(until);
  }
  for (auto& [index, distance] : distances)
    if (distance <= 2 * nearest + kEquallyNearMargin) distance = {};
  detours_ = std::move(distances);
}

void BlockReader::note_progress(Progress& progress) const {
  if (progress.failures >= kForgivenFailuresPerShard * block_.shards.size()) return;
  for (const auto& [index, asked] : progress.under_way) {
    const rpc::PendingCall* const call = asked.read->call();
    if (call == nullptr || call->progressed() == Instant::min() ||
        call->overtaken_by() >= parts_.hedge)
      continue;
    // If a slow link has extended this call's timeout, give the other shards as much time
    // afterwards.
    const Duration stretch = call->due() - call->moved() - parts_.limit;
    progress.deadline = std::max(progress.deadline, call->due() + std::min(stretch, parts_.limit));
  }
}

bool BlockReader::is_congested() const {
  return std::ranges::any_of(block_.shards, [this](const metadata::LocatedShard& each) {
    return link_to(each).congested > parts_.env.now() - parts_.hedge;
  });
}

uint64_t BlockReader::rate_of_others(uint32_t index) const {
  std::vector<uint64_t> rates;
  for (const metadata::LocatedShard& other : block_.shards)
    if (const auto link = link_to(other);
        other.index != index && link.received_bytes > limits::kSharedReadBytesMax)
      rates.push_back(link.receive_rate);
  return median_rate(std::move(rates));
}

Pace::Bytes BlockReader::received_from(const Address& server) const {
  const rpc::Client& rpc = parts_.reads.rpc();
  return {rpc.estimate(server).received_bytes, rpc.stats().bytes_received};
}

// A small read ends before its pace is known. So it is judged afterwards, for the next reads.
void BlockReader::note_rate(uint32_t index, const Progress::UnderWay& asked) {
  const Instant now = parts_.env.now();
  const rpc::LinkEstimate link = link_to(*shard(index));
  const uint64_t link_bytes = parts_.reads.rpc().stats().bytes_received - asked.received.link;
  parts_.health.downlink().note(shard(index)->node, link, {asked.begun, now, link_bytes});
  if (link.congested <= asked.begun) return;
  const Duration took = now - std::max(asked.begun, link.connected);
  const OtherServers others = others_than(index, asked.begun);
  const Straggler read{.bytes_left = asked.range.length,
                       .rate = rate_of(asked.range.length, took),
                       .link_rate = rate_of(link_bytes, took)};
  const Detour decoding{.bytes = layout_.shape().k * asked.range.length,
                        .reached_rate = others.reached_rate,
                        .delay = kSavedTimeMin + distance_allowance(std::max(link.round_trip_min,
                                                                             others.round_trip))};
  if (is_detour_quicker(read, decoding)) parts_.health.was_slow(shard(index)->node, now);
}

OtherServers BlockReader::others_than(uint32_t index, Instant since) const {
  std::vector<ReachedRates::Server> servers;
  for (const metadata::LocatedShard& other : block_.shards) {
    if (other.index == index) continue;
    const rpc::LinkEstimate link = link_to(other);
    servers.push_back(
        {other.node, link.round_trip_min, link.congested > since ? link.receive_rate : 0});
  }
  return parts_.health.downlink().among(servers, since);
}

bool BlockReader::can_probe(const Progress& progress) const {
  return !data_only_ && progress.plan && progress.plan->reads().size() <= layout_.shape().m;
}

// If the block can do without all servers that were asked, they may all be slow, and nothing shows
// what the link can carry. Short reads from the other servers find that out.
void BlockReader::probe_link(Progress& progress, const Progress::UnderWay& asked,
                             uint64_t link_rate) {
  const uint32_t spare = layout_.shape().m;
  const Instant now = parts_.env.now();
  if (!can_probe(progress) || now - asked.begun < parts_.health.hedge_after(parts_.hedge) ||
      !progress.probes.empty() || !parts_.health.downlink().take_probe_turn(link_rate, now))
    return;
  const Duration round_trip = parts_.reads.rpc().estimate(asked.read->server()).round_trip_min;
  const auto time_ms =
      static_cast<uint64_t>(to_ms(std::max(kProbedTime, kProbedRoundTrips * round_trip)));
  const uint64_t share = std::clamp(asked.range.length / kBytesPerProbed / spare, kProbeBytesMin,
                                    std::max(link_rate * time_ms / 1000, kBusyProbeBytes));
  const ec::ByteRange range{asked.range.offset, std::min(asked.range.length, share)};
  for (const metadata::LocatedShard& other : block_.shards) {
    auto address = Address::parse(other.address);
    if (address && progress.probes.size() < spare && !progress.under_way.contains(other.index) &&
        other.state == placement::NodeState::kLive)
      progress.probes.emplace(other.index, send_read(progress, other, *std::move(address), range));
  }
}

void BlockReader::collect_probes(Progress& progress) {
  for (auto each = progress.probes.begin(); each != progress.probes.end();) {
    const auto bytes = each->second.read->outcome(progress.deadline);
    if (bytes && *bytes) {
      // The server was doubted while its probe was open. Now only the probe's rate counts.
      parts_.health.answered(shard(each->first)->node);
      note_rate(each->first, each->second);
    }
    each = bytes ? progress.probes.erase(each) : std::next(each);
  }
}

// Whether the read moves so slowly that other shards would end it sooner.
bool BlockReader::is_slow(Progress& progress, uint32_t index, Progress::UnderWay& asked) {
  const Pace::Bytes received = received_from(asked.read->server());
  OtherServers others = others_than(index, progress.begun);
  asked.pace.update(parts_.env.now(), received,
                    Pace::period(parts_.health.hedge_after(parts_.hedge) / 4,
                                 link_to(*shard(index)).round_trip_min, others));
  // The link may have narrowed, and a hedge would waste the bytes so far. A probe costs less.
  if (asked.pace.slowed_down() > progress.begun && can_probe(progress))
    others = others_than(index, asked.pace.slowed_down());
  const uint64_t left = asked.read->call()->reply_bytes_left().value_or(
      bytes_left_of(asked.range.length, received.own - asked.received.own));
  // A short read may arrive in two records of TLS, and a mistake about it costs little.
  const bool is_short = asked.range.length <= limits::kSharedReadBytesMax;
  auto straggler = is_short ? asked.pace.latest(left) : asked.pace.steady(left);
  if (!straggler) return false;
  if (!is_short) straggler->rate = straggler->rate * kHopedRatePercent / 100;
  if (!has_spare_capacity(straggler->link_rate, others.reached_rate))
    probe_link(progress, asked, straggler->link_rate);
  // Decoding needs the same range of k shards, and some of them were asked for already.
  const uint64_t k = layout_.shape().k;
  const uint64_t planned = progress.plan ? progress.plan->reads().size() : 1;
  return is_detour_quicker(*straggler,
                           {.bytes = (k + 1 - std::min(planned, k)) * asked.range.length,
                            .reached_rate = others.reached_rate,
                            .delay = distance_allowance(others.round_trip)});
}

// Whether a shard read should be hedged. README.md tabulates the cases.
bool BlockReader::is_late(Progress& progress, uint32_t index, Progress::UnderWay& asked) {
  const rpc::PendingCall* const call = asked.read->call();
  if (call == nullptr) return false;
  rpc::Client& rpc = parts_.reads.rpc();
  const Instant now = parts_.env.now();
  const rpc::LinkEstimate link = rpc.estimate(asked.read->server());
  const uint64_t others = rate_of_others(index);
  const Duration usual = parts_.health.hedge_after(parts_.hedge);
  const Duration pause =
      parts_.hedge + congestion_allowance(link, others != 0 ? others : link.receive_rate);
  const Instant lately = std::max(asked.begun, now - parts_.hedge - pause);
  // A distant server has just answered its handshake, and nothing is known of the link's rate.
  const bool is_unmeasured =
      others == 0 && link.connected > asked.begun && link.round_trip >= rpc::kWideAreaRoundTrip;
  // The connection of one slow server is congested, too. The rate that others have reached tells.
  const uint64_t link_rate =
      rate_of(rpc.stats().bytes_received - asked.received.link, now - asked.begun);
  const bool link_is_full =
      is_unmeasured ||
      (rpc.own_link().congested > lately &&
       !has_spare_capacity(link_rate, others_than(index, progress.begun).reached_rate));
  Duration silence_max = parts_.hedge + (link_is_full ? pause : 2 * link.round_trip_min);
  if (is_unmeasured && link.receive_rate == 0) silence_max = parts_.limit;
  silence_max = std::min(silence_max, call->due() - call->moved() - parts_.limit / 4);
  if (now - call->moved() >= silence_max || call->overtaken_by() >= silence_max) return true;
  if (is_slow(progress, index, asked)) {
    // The hedge goes to a server that has answered its probe.
    if (progress.probes.size() < layout_.shape().m)
      for (const auto& [probed, probe] : progress.probes)
        parts_.health.was_slow(shard(probed)->node, now);
    asked.budgeted = parts_.health.hedges().spend(asked.range.length, true);
    return asked.budgeted;
  }

  const Duration age =
      now - (rpc.is_connected(asked.read->server()) ? std::max(asked.begun, link.connected)
                                                    : call->moved());
  if (age < usual + link.round_trip_min) return false;
  const bool is_overtaken = call->overtaken_by() >= usual;
  if (link.congested > lately && !is_overtaken) return false;
  asked.budgeted = parts_.health.hedges().spend(asked.range.length, is_overtaken || !link_is_full);
  return asked.budgeted;
}

void BlockReader::mark_late(Progress& progress) {
  const Instant now = parts_.env.now();
  // If more distant shards are outstanding than parity can replace, no hedge ends the read sooner
  // than they do. Their common cause is the link, which a hedge would only fill further.
  const auto waits_for_link = [&] {
    const auto distant = std::ranges::count_if(progress.under_way, [this](const auto& each) {
      return !each.second.late && each.second.range.length > limits::kSharedReadBytesMax &&
             is_wide_area(parts_.reads.rpc(), each.second.read->server());
    });
    return std::cmp_greater(distant, layout_.shape().m);
  };
  for (auto& [index, asked] : progress.under_way) {
    if (asked.late || now < asked.next_look) continue;
    asked.next_look = now + std::max<Duration>((now - asked.begun) / 16, 1ms);
    asked.next_look = std::min(asked.next_look, now + waits::kQuickHedge);
    if (waits_for_link() || !is_late(progress, index, asked)) continue;
    asked.late = progress.troubled = true;
    progress.slot->release();
    parts_.health.was_slow(shard(index)->node, now);
    parts_.env.log().info("shard {} of block {} at {} is late", index, block_.block,
                          server_name(*shard(index)));
  }
}

// When the next read in flight may be late, or has to be given up.
Instant BlockReader::next_late(const Progress& progress) const {
  Instant next = kNever;
  for (const auto& [index, asked] : progress.under_way) {
    next = std::min(next, asked.read->due(progress.deadline));
    if (!asked.late && asked.next_look < progress.deadline && parts_.env.now() < progress.deadline)
      next = std::min(next, asked.next_look);
  }
  return next;
}

}  // namespace dogfs::nodes
