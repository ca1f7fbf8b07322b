// The part of BlockWriter that assesses the network: which server is slow, and which only shares a
// full link. README.md has the rules.

#include <algorithm>
#include <utility>

#include "nodes/transport/block_writer.h"
#include "nodes/transport/links/link_rules.h"
#include "nodes/transport/server_health.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kMeasureEvery = 20ms;
constexpr Duration kJustAnswered = 120ms;  // covers the longest time between two measurements

}  // namespace

void BlockWriter::measure_paces() {
  const Instant now = env_.now();
  if (now < measured_at_ + kMeasureEvery) return;
  measured_at_ = now;
  // The answered bytes of all blocks, and the bytes that this block's connections carried besides.
  uint64_t link_bytes = health_.written_bytes();
  for (const auto& sender : senders_) {
    sender->count_carried_bytes();
    link_bytes += sender->carried_bytes() - sender->answered_bytes();
  }
  for (const auto& sender : senders_) {
    if (sender->state() != ShardSender::State::kSending) continue;
    const Pace::Bytes bytes{sender->carried_bytes(), link_bytes};
    const Duration least = std::min(sender->patience(), waits::kSpareServer) / 2;
    const rpc::LinkEstimate link = sender->link();
    const Duration period = Pace::period(least, link.round_trip_min, others_than(sender.get()));
    Pace& pace = paces_.try_emplace(sender->index(), now, bytes).first->second;
    // A slow disk takes a burst of bytes after each answer, so its periods end with answers.
    const Instant answered = sender->last_progress();
    if (now - answered <= kJustAnswered || link.delivered >= answered + period)
      pace.update(now, bytes, period);
  }
}

OtherServers BlockWriter::others_than(const ShardSender* sender) const {
  std::vector<ReachedRates::Server> servers;
  for (const auto& other : senders_) {
    if (other.get() == sender) continue;
    const rpc::LinkEstimate link = other->link();
    servers.push_back(
        {other->server(), link.round_trip_min, link.delivered > begun_ ? link.send_rate : 0});
  }
  OtherServers others = health_.uplink().among(servers, begun_);
  // Spares are compared with the servers that took the block's other shards.
  if (others.reached_rate == 0)
    others.reached_rate = format_.dispensable_below_rate * format_.policy.width();
  return others;
}

uint64_t BlockWriter::rate_per_server() const {
  return others_than(nullptr).reached_rate / senders_.size();
}

Duration BlockWriter::usual_round_trip() const { return others_than(nullptr).round_trip; }

bool BlockWriter::loses_to_detour(const ShardSender& sender, uint64_t bytes, Duration delay) const {
  const auto pace = paces_.find(sender.index());
  if (sender.state() != ShardSender::State::kSending || pace == paces_.end()) return false;
  // An answer long after the last bytes arrived has waited for the server's disk. Few such answers
  // may be left in a block that has ended, so one is believed, if only this shard is at stake.
  const bool waits_for_disk = ended_ && bytes <= sender.length() &&
                              sender.link().delivered + waits::kHedge < sender.last_progress();
  // One period is also enough for a server that failed or lagged a moment ago.
  const bool is_doubted = sender.patience() < lag_;
  const auto straggler = waits_for_disk || is_doubted ? pace->second.latest(sender.bytes_left())
                                                      : pace->second.steady(sender.bytes_left());
  if (!straggler) return false;
  const OtherServers others = others_than(&sender);
  return is_detour_quicker(
      *straggler, {bytes, others.reached_rate, delay + distance_allowance(others.round_trip)});
}

// A spare server or a repair would store its shard sooner. A shard that is left to repair costs
// redundancy for a while, so it gets more time.
bool BlockWriter::is_slow(const ShardSender& sender) const {
  const Duration delay = sender.patience() / 2;
  return loses_to_detour(sender, sender.length(),
                         move_ ? std::min(delay, waits::kSpareServer) : delay);
}

// The whole block would be stored sooner as replicas.
bool BlockWriter::loses_to_stand_ins(const ShardSender& sender) const {
  const uint64_t replicas = std::min(format_.shape.m + 1, format_.shape.k);
  if (format_.stand_in_servers == 0 ||
      !loses_to_detour(sender, sender.length() * format_.shape.k * replicas, lag_))
    return false;
  if (format_.spares) return true;
  // Each stand-in needs a quick server. A single server may have been quick only because it
  // finished before the link narrowed.
  const uint64_t link_rate = paces_.at(sender.index()).latest(0)->link_rate;
  const auto is_quick = [&](const auto& other) {
    const rpc::LinkEstimate link = other->link();
    return other.get() != &sender &&
           (link.delivered <= begun_ || link.send_rate == 0 ||
            has_spare_capacity(link_rate, link.send_rate * senders_.size()));
  };
  return std::cmp_greater_equal(std::ranges::count_if(senders_, is_quick),
                                format_.stand_in_servers);
}

// Without the pauses that its link explains; so it may lie ahead.
Instant BlockWriter::silent_since(const ShardSender& sender) const {
  const rpc::LinkEstimate link = sender.link();
  return sender.moved() + (link.delivered > begun_ ? congestion_allowance(link, link.send_rate)
                                                   : 2 * link.round_trip_min);
}

// Until then the network explains why this sender is behind. If half of the others are congested,
// they may share this client's link, and only slowness or `patience` of silence counts.
Instant BlockWriter::excused_until(const ShardSender& sender, Duration patience) const {
  if (is_slow(sender)) return Instant::min();
  const rpc::LinkEstimate link = sender.link();
  const uint64_t rate = congested_rate(sender);
  if (rate == 0) return sender.last_progress() + distance_allowance(link.round_trip_min);
  // TCP doubles its pauses. So after the other shards have left the link, a stall that they caused
  // goes on for at most as long again.
  Instant shared_until = sender.moved();
  for (const auto& other : senders_)
    if (other.get() != &sender)
      shared_until = std::max(shared_until, other->state() == ShardSender::State::kSending
                                                ? env_.now()
                                                : other->link().delivered);
  const Duration backed_off =
      2 * (shared_until - sender.moved()) + waits::kRoundTrips * link.round_trip;
  return sender.moved() + std::min(patience, sender.patience()) +
         std::min(congestion_allowance(link, rate), backed_off);
}

// The usual rate of the others if half of them have been congested; otherwise 0.
uint64_t BlockWriter::congested_rate(const ShardSender& sender) const {
  std::vector<uint64_t> congested;
  size_t others = 0;
  for (const auto& other : senders_) {
    if (other.get() == &sender || other->state() == ShardSender::State::kGivenUp) continue;
    ++others;
    if (const auto link = other->link(); link.delivered > begun_ && !link.local)
      congested.push_back(link.send_rate);
  }
  return congested.size() < (others + 1) / 2 ? 0 : median_rate(std::move(congested));
}

// Whether this client's link explains why the shard was durable later than the others.
bool BlockWriter::waited_for_link(const ShardSender& sender) const {
  const uint64_t rate = sender.link().send_rate;
  return congested_rate(sender) != 0 && (rate == 0 || !has_spare_capacity(rate, rate_per_server()));
}

// One slow server proves that the link is not full, so only their distance excuses the others.
Instant BlockWriter::all_excused_until(Duration patience) const {
  const bool link_has_room =
      std::ranges::any_of(senders_, [this](const auto& sender) { return is_slow(*sender); });
  Instant until = Instant::min();
  for (const auto& sender : senders_) {
    if (sender->state() != ShardSender::State::kSending) continue;
    const Instant by_distance =
        sender->last_progress() + distance_allowance(sender->link().round_trip_min);
    const Instant excused = excused_until(*sender, patience);
    until = std::max(until, link_has_room ? std::min(excused, by_distance) : excused);
  }
  return until;
}

// When the servers that are waited for are slower than stand-ins, or have been unresponsive for
// `lag`, while the other servers would be enough for stand-ins. Otherwise kNever.
Instant BlockWriter::stand_in_due() const {
  if (format_.stand_in_servers == 0) return kNever;
  size_t others = 0;
  bool some_are_slow = false;
  Instant of_others = Instant::min();
  Instant of_awaited = Instant::min();
  for (const auto& sender : senders_) {
    if (sender->state() == ShardSender::State::kGivenUp) continue;
    const bool has_room = !ended_ && sender->queued_bytes() < format_.queue_bytes;
    if (loses_to_stand_ins(*sender)) {
      some_are_slow = true;
    } else if (has_room || sender->state() == ShardSender::State::kDurable) {
      ++others;
      of_others = std::max(of_others, silent_since(*sender));
    } else {
      of_awaited = std::max(of_awaited, silent_since(*sender));
    }
  }
  // The owner of spares has counted the block's other servers.
  if (others < format_.stand_in_servers && !format_.spares) return kNever;
  return (some_are_slow ? of_awaited : std::max(of_awaited, of_others)) + lag_;
}

}  // namespace dogfs::nodes
