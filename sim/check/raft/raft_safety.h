#pragma once
// RaftSafety: the safety properties of one Raft group (figure 3 of the Raft paper), checked on
// every step of every member. It remembers the members' state across their crashes, so facts that
// only crashed members knew still count. Pure; cheap enough to be always on: a step scans only the
// appended entries.
//
// A member is a node with one incarnation of its data directory; its restarts are the same member.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/raft/log.h"
#include "core/raft/types.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class RaftSafety {
 public:
  explicit RaftSafety(Violations& violations) : violations_(violations) {}

  // Call when a member restarts: its log may now be shorter than before.
  void started(const raft::Member& member);
  // A member's state after a Raft step.
  struct Seen {
    raft::Member member;
    raft::Role role;
    Term term;
  };
  void stepped(const Seen& seen, const raft::Log& log);
  void committed(const raft::Member& member, const raft::Entry& entry);
  void applied(const raft::Member& member, LogIndex index, uint64_t digest);

  // Every entry that was ever reported as committed, in log order from index 1.
  const std::vector<std::optional<raft::Entry>>& ledger() const { return ledger_; }
  // The digest that the replicas agreed on, 0 where none was reported; indexed as the ledger.
  const std::vector<uint64_t>& digests() const { return digests_; }
  // The number of leaders seen so far.
  uint64_t elections() const { return leaders_.size(); }

 private:
  struct Known {  // facts about the entry at (index, term)
    uint64_t payload;
    std::optional<Term> before;
    raft::Member first_seen_at;
  };
  // The terms of a member's log as last looked at: terms[i] is that of index base + 1 + i.
  struct Mirror {
    uint64_t base = 0;
    std::deque<Term> terms;
    std::optional<Term> term_at(uint64_t index) const;
  };

  void note_leader(const Seen& seen, const raft::Log& log);
  void note_log(const raft::Member& member, const raft::Log& log);
  void note_snapshot(const raft::Member& member, const raft::LogPosition& last);
  void note_entry(const raft::Member& member, const raft::Log& log, const raft::Entry& entry);

  Violations& violations_;
  std::map<Term, raft::Member> leaders_;
  std::map<std::pair<LogIndex, Term>, Known> entries_;
  std::map<raft::Member, Mirror> mirrors_;
  std::vector<std::optional<raft::Entry>> ledger_;
  std::vector<Term> committed_in_;  // per ledger entry, the term in which it was first committed
  std::map<raft::Member, Term> terms_;
  std::vector<uint64_t> digests_;
};

}  // namespace dogfs::sim
