#pragma once
// The mutants of partitioned clusters, for the table of ../mutants.h: one for each rule of
// transactions, referrals and splits that could be left out.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

// The drill in lost_group_drill.cc finds these.
inline std::vector<Mutant> lost_group_mutants() {
  return {
      {"M410",
       "a session confirms answers by one mark for all groups",
       {Oracle::kLiveness},
       "drill_quorums_lost"},
      {"M411",
       "a session has one limit of requests for all groups",
       {Oracle::kLiveness},
       "drill_quorums_lost"},
      {"M412",
       "a user who was disabled while a group was lost is served",
       {Oracle::kRights},
       "drill_quorums_lost"},
      {"M413",
       "a request that waits for a second group keeps its first group from forgetting answers",
       {Oracle::kLiveness},
       "drill_quorums_lost"},
  };
}

inline std::vector<Mutant> group_mutants() {
  return {
      {"M310",
       "readers ignore the locks of transactions",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch, Oracle::kInvariants},
       "transactions_decided"},
      {"M311",
       "a row that a group lacks does not exist",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch},
       "group_splits"},
      {"M312",
       "a group takes its part of a sum for the whole",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch},
       "group_splits"},
      {"M435",
       "listings and DeleteBucket overlook the uploads of a striped bucket",
       {Oracle::kS3Model},
       "group_splits"},
      {"M313",
       "the group of a block does not hear of a new reference",
       {Oracle::kInvariants, Oracle::kDurability},
       "transactions_decided"},
      {"M314",
       "a request that is older than its session is applied",
       {Oracle::kExactlyOnce, Oracle::kLinearizability},
       "sessions_expired",
       true},
      {"M315",
       "a participant aborts by its own timeout",
       {Oracle::kLinearizability, Oracle::kInvariants, Oracle::kDurability},
       "transactions_decided"},
      {"M316",
       "a server is declared gone or empty on the root group's word alone",
       {Oracle::kStatus, Oracle::kDurability, Oracle::kInvariants, Oracle::kRedundancy},
       "group_splits"},
      {"M317", "an export does not freeze the groups", {Oracle::kInvariants}, "exports_judged"},
      {"M318",
       "a request is sent on with a new id before its first group has answered",
       {Oracle::kExactlyOnce, Oracle::kLinearizability},
       "referrals"},
      {"M319",
       "each group is recovered by force alone, and forgets references",
       {Oracle::kDurability},
       "drill_majorities_lost"},
      {"M320",
       "a file changes groups with an open append block, and only one group hears its seal",
       {Oracle::kCrash, Oracle::kInvariants, Oracle::kLinearizability, Oracle::kDurability},
       "transactions_decided"},
      {"M321",
       "a transaction does not lock the rows that it makes, and a later outcome overtakes its own",
       {Oracle::kInvariants},
       "transactions_decided"},
      {"M322",
       "a deposed leader tries a transaction again, under an id of its successor",
       {Oracle::kElectionSafety},
       "transactions_decided",
       true},
      {"M323",
       "a server puts a group to rest that has moved there, and whose leader has died",
       {Oracle::kLiveness},
       "faults_after_final",
       true},
  };
}

// Of where groups lie, and of how their leaders reach the chunk servers.
inline std::vector<Mutant> group_layout_mutants() {
  return {
      {"M421",
       "a group's leader calls no chunk server for the deletion of orphans",
       {Oracle::kSpace},
       "drill_orphans_in_groups"},
      {"M415",
       "groups are placed without regard to zones and machines",
       {Oracle::kGroupLayout},
       ""},
      {"M416", "a member that stays dead is never replaced", {Oracle::kGroupLayout}, ""},
      {"M417", "a silent member is replaced at once", {Oracle::kGroupLayout}, ""},
      {"M418", "groups lie on any three servers", {Oracle::kGroupLayout}, ""},
  };
}

// Of the moments at which a group splits, gets a new leader or loses a server.
inline std::vector<Mutant> group_change_mutants() {
  return {
      {"M425",
       "at a split the sessions go to one half only",
       {Oracle::kExactlyOnce},
       "group_splits"},
      {"M5704",
       "reads wait for the root group's change of the settings",
       {Oracle::kLiveness},
       "group_splits"},
      {"M5705",
       "all writes wait for any change of the settings",
       {Oracle::kLiveness},
       "group_splits"},
      {"M426",
       "a leader that has not applied its log denies a decision",
       {Oracle::kInvariants},
       "faults_after_takeover"},
      {"M453",
       "a move that replaces an unfinished move drops a voter before the new member votes",
       {Oracle::kQuorumIntersection},
       "group_splits",
       true},
      {"M427",
       "the removal of a metadata server costs a group its majority",
       {Oracle::kStatus},
       "group_splits"},
      {"M520",
       "a group judges a user by rows whose change it waits for",
       {Oracle::kRights, Oracle::kLockout},
       "admitted.user_at_work",
       true},
      {"M526",
       "an index of keys that a locked row has cut off counts as whole",
       {Oracle::kPosixModel, Oracle::kLockout},
       "root_keys_replaced",
       true},
      {"M527",
       "before the upgrade, a group grows past the lock on a new quota",
       {Oracle::kLinearizability},
       "group_splits",
       true},
  };
}

// Of the reads of several groups, and of the work that each group does by itself.
inline std::vector<Mutant> local_work_mutants() {
  const std::vector reads{Oracle::kLinearizability, Oracle::kLinearizationSearch};
  return {
      {"M400", "a page ends before every group has given its names within it", reads,
       "shaped_pages"},
      {"M401",
       "each group gives its share as of its own moment",
       {Oracle::kLinearizability, Oracle::kInvariants},
       "shaped_pages"},

      {"M403",
       "a group uses its credit again and again",
       {Oracle::kInvariants, Oracle::kLinearizability},
       "group_splits"},
      {"M404",
       "a shared directory is erased before all groups have swept it",
       {Oracle::kInvariants, Oracle::kCrash},
       "group_splits"},
      {"M405",
       "a group borrows anew, and the others keep their credits",
       {Oracle::kInvariants, Oracle::kLinearizability},
       "group_splits"},
      {"M406", "a transaction hides no sum", reads, "transactions_decided"},
  };
}

inline std::vector<Mutant> import_mutants() {
  return {
      {"M441",
       "a group serves before the other groups have their imported rows",
       {Oracle::kInvariants},
       "imports_judged"},
      {"M442",
       "a group keeps the rows of an import that was cut off",
       {Oracle::kInvariants},
       "imports_judged"},
      {"M443",
       "an export has the root group's trash clock",
       {Oracle::kInvariants},
       "exports_judged"},
      {"M525",
       "an export that meets an upgrade takes stamp clocks for trash clocks",
       {Oracle::kInvariants},
       "exports_judged",
       true},
  };
}

}  // namespace dogfs::sim
