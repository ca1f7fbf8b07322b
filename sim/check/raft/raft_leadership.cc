#include "sim/check/raft/raft_leadership.h"

#include <algorithm>
#include <vector>

namespace dogfs::sim {

void RaftLeadership::started(const Seen& seen, const raft::Log& log) {
  pending_.erase(seen.member);
  leases_.erase(seen.member);
  note_vote(seen);
  note_log(seen, log);
}

void RaftLeadership::stepped(const Seen& seen, const raft::Log& log) {
  note_vote(seen);
  note_log(seen, log);
  note_lease(seen);
  if (seen.role != raft::Role::kLeader) return;
  if (!elections_.try_emplace(seen.state.term, seen.member, seen.now).second) return;
  check_votes(seen, log.configuration());
  for (const auto& [holder, lease] : leases_) {
    if (lease.term >= seen.state.term) continue;
    ++counts_.leases;
    check_lease(holder, lease);
  }
  std::erase_if(leases_, [&](const auto& entry) { return entry.second.term < seen.state.term; });
}

// Records a member's vote once the disk write of the step that cast it has completed.
void RaftLeadership::note_vote(const Seen& seen) {
  if (!seen.state.voted_for) return;
  PendingVote& vote = pending_[seen.member];
  if (vote.state != seen.state) vote = {seen.state, seen.persist_issued};
  if (vote.durable_with <= seen.persist_done)
    votes_.try_emplace({seen.member, seen.state.term}, seen.state.voted_for);
}

// Counts the votes without the product's is_quorum, for each half of a joint configuration.
void RaftLeadership::check_votes(const Seen& seen, const raft::Configuration& voters) {
  ++counts_.elections;
  for (const std::vector<raft::Member>* half : {&voters.voters, &voters.outgoing}) {
    const auto given = std::ranges::count_if(*half, [&](const raft::Member& voter) {
      const auto vote = votes_.find({voter, seen.state.term});
      return vote != votes_.end() && vote->second == seen.member;
    });
    if (half->empty() || 2 * static_cast<size_t>(given) > half->size()) continue;
    violations_.add(Oracle::kVotes, "{} leads term {} with durable votes of {} of {} voters",
                    seen.member, seen.state.term, given, half->size());
    return;
  }
}

// Walks the durable log backwards, one term at a time, until it reaches entries already recorded.
void RaftLeadership::note_log(const Seen& seen, const raft::Log& log) {
  Held& held = held_[{seen.member, seen.state.term}];
  held.last = std::max(held.last, log.durable());
  held.committed = std::max(held.committed, std::min(log.durable(), log.commit()));
  raft::LogPosition at{log.durable(), log.term_at(log.durable()).value_or(Term())};
  while (at.term && held.last_of_term[at.term] < at.index) {
    held.last_of_term[at.term] = at.index;
    at = log.last_at_most({at.index, at.term.prev()});
  }
}

// By log matching, a log that has the leader's entry at `match` has all before it.
void RaftLeadership::check_follower_progress(const Seen& leader, const raft::Log& log,
                                             const raft::Member& follower, LogIndex match) {
  Held& held = held_[{follower, leader.state.term}];
  if (match <= held.judged) return;
  held.judged = match;
  ++counts_.matches;
  const auto term = log.term_at(match);
  if (match <= held.committed || match <= (term ? held.last_of_term[*term] : held.last)) return;
  violations_.add(
      Oracle::kMatchIndex, "{} leads term {} and has match index {} for {}, whose durable log {}",
      leader.member, leader.state.term, match, follower,
      held.last < match ? fmt::format("ends at {}", held.last) : "has another entry there");
}

// Records and checks a leader's lease. Only the last Raft step of an instant counts: a host
// delivers all overdue ticks before it serves a read, and between those ticks the lease looks too
// long.
void RaftLeadership::note_lease(const Seen& seen) {
  const auto before = leases_.find(seen.member);
  if (before != leases_.end()) {
    Lease& lease = before->second;
    if (lease.seen < seen.now) check_lease(seen.member, lease);
    lease.until = std::min(lease.until, lease.seen == seen.now ? Instant() : seen.now);
    if (elections_.upper_bound(lease.term) != elections_.end()) leases_.erase(before);
  }
  if (seen.lease_left)
    leases_[seen.member] = {seen.state.term, seen.now, seen.now + *seen.lease_left};
}

void RaftLeadership::check_lease(const raft::Member& holder, const Lease& lease) {
  const auto later = elections_.upper_bound(lease.term);
  if (later == elections_.end() || later->second.when >= lease.until) return;
  violations_.add({.oracle = Oracle::kLease, .when = later->second.when},
                  "{} was elected for term {} while the lease of {} in term {} ran for {} us more",
                  later->second.winner, later->first, holder, lease.term,
                  (lease.until - later->second.when) / 1us);
}

}  // namespace dogfs::sim
