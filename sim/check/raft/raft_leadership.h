#pragma once
// RaftLeadership: checks a leader's view of the other members against their real state.
//
//  votes        A quorum voted for it in the very term that it leads, durably.
//  match_index  A follower held the leader's log durably up to its match index, in that term.
//  lease        Nobody is elected to a later term while its lease runs (thesis 6.4.1).
//
// RaftSafety notices a broken rule only if it happens to cause damage; this oracle notices it at
// once. Pure; a step costs one check for each follower.

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/base/time.h"
#include "core/raft/log.h"
#include "core/raft/types.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class RaftLeadership {
 public:
  explicit RaftLeadership(Violations& violations) : violations_(violations) {}

  struct Seen {
    raft::Member member;
    raft::Role role = raft::Role::kFollower;
    raft::HardState state;
    raft::PersistNumber persist_issued;
    raft::PersistNumber persist_done;
    Instant now;  // true time, not the member's clock
    // For a leader with a lease: the minimum time that it would serve reads without more replies.
    std::optional<Duration> lease_left;
  };
  // Call when a server has loaded the member's state from disk.
  void started(const Seen& seen, const raft::Log& log);
  // Call after each Raft step of a member.
  void stepped(const Seen& seen, const raft::Log& log);
  // Checks a leader's match index. Call for each follower, after the leader's stepped().
  void check_follower_progress(const Seen& leader, const raft::Log& log,
                               const raft::Member& follower, LogIndex match);

  struct Counts {
    uint64_t elections = 0;
    uint64_t matches = 0;  // increases of a match index
    uint64_t leases = 0;   // leases that were compared with a later election
  };
  const Counts& counts() const { return counts_; }

 private:
  using MemberInTerm = std::pair<raft::Member, Term>;
  // The log entries that a member held durably at any time during one term.
  struct Held {
    std::map<Term, LogIndex> last_of_term;  // the last index of each term's entries
    LogIndex committed;
    LogIndex last;
    LogIndex judged;  // the match index that the term's leader has for this member
  };
  struct PendingVote {
    raft::HardState state;
    raft::PersistNumber durable_with;
  };
  struct Lease {
    Term term;
    Instant seen;
    Instant until;
  };
  struct Election {
    raft::Member winner;
    Instant when;
  };

  void note_vote(const Seen& seen);
  void note_log(const Seen& seen, const raft::Log& log);
  void note_lease(const Seen& seen);
  void check_votes(const Seen& seen, const raft::Configuration& voters);
  void check_lease(const raft::Member& holder, const Lease& lease);

  Violations& violations_;
  std::map<MemberInTerm, raft::Member> votes_;  // only the votes that are durable
  std::map<raft::Member, PendingVote> pending_;
  std::map<MemberInTerm, Held> held_;
  std::map<raft::Member, Lease> leases_;  // each member's newest lease
  std::map<Term, Election> elections_;
  Counts counts_;
};

}  // namespace dogfs::sim
