// The parts of Raft that depend on the network between the members: timeouts, and how much a leader
// sends at once (README.md, "Timeouts" and "Narrow links"). No rule of safety depends on any of it.

#include <algorithm>

#include "core/raft/core.h"
#include "core/raft/quorum.h"

namespace dogfs::raft {
namespace {

// More heartbeats within one timeout would only fill a link that is already slow.
constexpr uint64_t kHeartbeatsPerTimeoutFactor = 4;
constexpr uint64_t kAppendsInFlightFactorMax = 16;
// In minimum timeouts. A leader that hears nothing must step down before its host closes the
// unresponsive connections. Its followers then learn of it, and do not wait as long again.
constexpr uint64_t kLeaderTimeoutMax = 25;
// A pause in a follower's answers is a stall from this share of the timeout on.
constexpr uint64_t kStallsPerTimeout = 4;
// In minimum timeouts. A connection that pauses for longer is stuck, and copies must not hide that.
constexpr uint64_t kStallTimeoutsMax = 10;

}  // namespace

void Core::on(ReportLinks& report) {
  links_ = std::move(report.links);
  if (role() != Role::kLeader) return;
  for (auto& [member, progress] : leading().followers) progress.set_window(window_for(member));
}

Link Core::link_to(const Member& member) const {
  const auto found = links_.find(member.node);
  return found == links_.end() ? Link() : found->second;
}

Progress::Window Core::window_for(const Member& member) const {
  const Link link = link_to(member);
  return {options_.appends_in_flight * std::min(1 + link.distance, kAppendsInFlightFactorMax),
          std::min(options_.append_bytes_in_flight, link.bytes_in_flight)};
}

// Prefers the delay of Raft heartbeats, which shows queueing sooner than the link estimate does.
uint64_t Core::round_trip_to(const Member& member, const Progress& progress) const {
  return progress.delay.measured() ? progress.delay.ticks() : link_to(member).round_trip;
}

uint64_t Core::patience_with(const Member& member) const {
  const Progress* progress = role() == Role::kLeader ? progress_of(member) : nullptr;
  const uint64_t estimate = link_to(member).round_trip;
  const uint64_t round_trip = progress ? round_trip_to(member, *progress) : estimate;
  const uint64_t most = std::max(kLeaderTimeoutMax * options_.election_ticks, 2 * round_trip);
  return std::min(patience_.ticks({round_trip, estimate}), most);
}

bool Core::is_stalled(const Member& follower) const {
  const Progress* progress = role() == Role::kLeader ? progress_of(follower) : nullptr;
  if (progress == nullptr || !progress->heard_at) return false;
  const uint64_t pause = now_ - progress->heard_directly_at;
  return kStallsPerTimeout * pause > patience_with(follower) &&
         pause <= kStallTimeoutsMax * options_.election_ticks;
}

bool Core::is_heartbeat_due(const Member& member) const {
  const uint64_t every =
      patience_with(member) / (kHeartbeatsPerTimeoutFactor * options_.election_ticks);
  return every <= 1 || now_ % every == 0;
}

uint64_t Core::election_ticks() const {
  // A group that has just split off has no leader to wait for, so one of its voters begins early.
  const std::vector<Member>& voters = configuration().voters;
  const bool is_new = options_.votes_while_blank && role() == Role::kFollower && !last_leader_ &&
                      !hard_state_.voted_for && log_.last() == log_.snapshot().last;
  if (is_new && !voters.empty() && voters[options_.group.value % voters.size()] == options_.self)
    return options_.election_ticks;
  if (role() != Role::kFollower || !leader()) return patience_.ticks(round_trip_to_quorum());
  return patience_.ticks(round_trip_to_leader());
}

// A leader's own slow link excuses its silence for two thirds of the memory. A request may have
// waited for that link before, and must still end within the time of promise P8. Afterwards only
// the present links to the other voters count.
TimeoutEstimator::RoundTrip Core::round_trip_to_leader() const {
  const uint64_t estimate = link_to(leader()).round_trip;
  const uint64_t likely = leader_round_trip_.value_or(estimate);
  if (now_ - election_timer_start_ <= options_.memory_ticks * 2 / 3) return {likely, estimate};
  uint64_t longest = 0;
  for (const Member& voter : configuration().voters)
    if (voter != leader()) longest = std::max(longest, link_to(voter).round_trip);
  return {std::min(likely, round_trip_to_quorum().likely), std::min(likely, longest)};
}

// Recent round trips may be far too high after a partition. So elections start from the minimum, or
// from the delay that the last leader measured. That leader is probably gone, and is left out.
TimeoutEstimator::RoundTrip Core::round_trip_to_quorum() const {
  const auto likely = [this](const Link& link) {
    return std::max(link.distance, std::min(link.round_trip, leader_round_trip_.value_or(0)));
  };
  TimeoutEstimator::RoundTrip farthest;
  for (const Member& member : configuration().members()) {
    if (!configuration().is_voter(member)) continue;
    farthest.likely = std::max(farthest.likely, likely(link_to(member)));
    farthest.longest = std::max(farthest.longest, link_to(member).round_trip);
  }
  const uint64_t nearer_by = quorum_value(configuration(), [&](const Member& voter) -> uint64_t {
    if (voter == options_.self) return farthest.likely;
    if (voter == last_leader_ || !links_.contains(voter.node)) return 0;
    return farthest.likely - likely(link_to(voter));
  });
  return {farthest.likely - nearer_by, farthest.longest};
}

// The election timer runs in units of the base timeout, so that a new estimate applies at once.
uint64_t Core::in_timer_units(uint64_t ticks) const {
  return ticks * options_.election_ticks / election_ticks();
}

uint64_t Core::election_ticks_left() const {
  if (role() == Role::kLeader) return 0;
  const uint64_t unit = options_.election_ticks;
  const uint64_t timeout = (election_timeout_ * election_ticks() + unit - 1) / unit;
  return timeout - std::min(timeout, now_ - election_timer_start_);
}

// A follower that is taking a snapshot needs the entries after it. Without them it would be sent
// one snapshot after another.
uint64_t Core::tail_behind(LogIndex snapshot, uint64_t bytes_max) const {
  uint64_t tail = 0;
  for (uint64_t bytes = 0; tail < options_.tail_entries; ++tail) {
    const Entry* entry = log_.at(LogIndex(snapshot.value - tail));
    if (entry == nullptr) break;
    bytes += entry_bytes(*entry);
    if (bytes > bytes_max) break;
  }
  if (role() != Role::kLeader) return tail;
  for (const auto& [member, progress] : leading().followers) {
    const LogIndex held = std::max(progress.match(), progress.snapshot_index());
    if (!progress.snapshot_index() || held >= snapshot || !is_heard(member)) continue;
    if (log_.term_at(held) && log_.bytes_between(held, snapshot) <= options_.uncommitted_bytes)
      tail = std::max(tail, snapshot.value - held.value);
  }
  return tail;
}

}  // namespace dogfs::raft
