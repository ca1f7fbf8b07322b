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

// Whether a shard read that is slower than usual should be hedged. README.md tabulates the cases.
bool BlockReader::is_late(uint32_t index, Progress::UnderWay& asked) {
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
  const bool link_is_full = rpc.own_link().congested > lately || is_unmeasured;
  Duration silence_max = parts_.hedge + (link_is_full ? pause : 2 * link.round_trip_min);
  if (is_unmeasured && link.receive_rate == 0) silence_max = parts_.limit;
  silence_max = std::min(silence_max, call->due() - call->moved() - parts_.limit / 4);
  if (now - call->moved() >= silence_max || call->overtaken_by() >= silence_max) return true;

  const Duration age =
      now - (rpc.is_connected(asked.read->server()) ? std::max(asked.begun, link.connected)
                                                    : call->moved());
  if (age < usual + link.round_trip_min) return false;
  const bool is_servers_fault = call->overtaken_by() >= usual ||
                                (age >= distance_allowance(link) && link.congested > lately &&
                                 is_far_slower(link.receive_rate, others));
  if (link.congested > lately && !is_servers_fault) return false;
  // While other connections fill the link, they may be the reason why this connection is slow.
  const bool has_rivals = std::ranges::any_of(block_.shards, [&](const auto& other) {
    return other.index != index && link_to(other).congested > lately;
  });
  asked.budgeted = parts_.health.hedges().spend(asked.range.length,
                                                (is_servers_fault && !has_rivals) || !link_is_full);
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
    if (waits_for_link() || !is_late(index, asked)) continue;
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
