#pragma once
// OutcomeWatch: checks how a committed transaction's outcome reaches a participant group. A broken
// rule is reported as kInvariants.
//
//  1. When the decision is committed, the participant still has the lock that the outcome names.
//  2. That lock is exclusive for each directory, name and file that the outcome writes.
//  3. Only the entry that brings the outcome releases that lock.
//
// It reads locks and decisions from the rows of the groups. Pure; owned by the MergedLog.

#include <functional>
#include <map>
#include <set>

#include "core/namespace/api/commands.h"
#include "core/namespace/store/groups/group_rows.h"
#include "sim/check/violation.h"

namespace dogfs::metadata {
class Tables;
}

namespace dogfs::sim {

class OutcomeWatch {
 public:
  // Returns a group's tables as of the last replayed entry of the merged log.
  using TablesOf = std::function<const metadata::Tables&(GroupId)>;

  OutcomeWatch(TablesOf tables_of, Violations& violations);

  // Call for each command in merged order, just after its group has applied it.
  void follow(GroupId group, const metadata::Command& command);

 private:
  void decided(const metadata::TransactionId& transaction,
               const metadata::CommittedWrites& outcome);
  void check_releases(GroupId group, const metadata::Command& command);

  const TablesOf tables_of_;
  Violations& violations_;
  std::set<metadata::TransactionId> decided_;
  // For each participant, the transactions that it has yet to apply, with their LockRow::since.
  std::map<GroupId, std::map<metadata::TransactionId, LogIndex>> owed_;
};

}  // namespace dogfs::sim
