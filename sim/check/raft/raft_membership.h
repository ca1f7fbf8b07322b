#pragma once
// RaftMembership: checks the rules that keep any two quorums of a group overlapping while its
// members change (Raft paper section 6, thesis chapter 4 and its erratum):
//
//  1. A member uses the last configuration in its log, committed or not.
//  2. A leader appends a configuration only after both an entry of its own term and the previous
//     configuration are committed.
//  3. A joint configuration keeps the old voters as its outgoing half, and is left before the next
//     begins. Voters change in no other way.
//
// Other oracles notice a broken rule only if it happens to cause damage. Pure; a step scans only
// the appended entries, and a membership change only the uncommitted entries.

#include <map>

#include "core/raft/log.h"
#include "core/raft/types.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

class RaftMembership {
 public:
  explicit RaftMembership(Violations& violations) : violations_(violations) {}

  struct Seen {
    raft::Member member;
    raft::Role role = raft::Role::kFollower;
    Term term;
    const raft::Configuration& in_force;
  };
  void started(const raft::Member& member) { before_.erase(member); }
  void stepped(const Seen& seen, const raft::Log& log);

  // The number of configurations that leaders appended.
  uint64_t changes() const { return changes_; }

 private:
  struct Before {
    Term term;
    LogIndex last;
    LogIndex commit;
  };
  void check_appended(const Seen& seen, const raft::Log& log, LogIndex index, LogIndex commit);

  Violations& violations_;
  std::map<raft::Member, Before> before_;
  uint64_t changes_ = 0;
};

}  // namespace dogfs::sim
