#pragma once
// The mutants of partitioned clusters, for the table of ../mutants.h: one for each rule of
// transactions, referrals and splits that could be left out.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

// The drill in lost_group_drill.cc finds these.
inline std::vector<Mutant> lost_group_mutants() {
  return {
      {"M410", {Oracle::kLiveness}, "drill_quorums_lost"},
      {"M411", {Oracle::kLiveness}, "drill_quorums_lost"},
      {"M412", {Oracle::kRights}, "drill_quorums_lost"},
      {"M413", {Oracle::kLiveness}, "drill_quorums_lost"},
  };
}

inline std::vector<Mutant> group_mutants() {
  return {
      {"M310",
       {Oracle::kLinearizability, Oracle::kLinearizationSearch, Oracle::kInvariants},
       "transactions_decided"},
      {"M311", {Oracle::kLinearizability, Oracle::kLinearizationSearch}, "group_splits"},
      {"M312", {Oracle::kLinearizability, Oracle::kLinearizationSearch}, "group_splits"},
      {"M435", {Oracle::kS3Model}, "group_splits"},
      {"M313", {Oracle::kInvariants, Oracle::kDurability}, "transactions_decided"},
      {"M314", {Oracle::kExactlyOnce, Oracle::kLinearizability}, "sessions_expired", true},
      {"M315",
       {Oracle::kLinearizability, Oracle::kInvariants, Oracle::kDurability},
       "transactions_decided"},
      {"M316",
       {Oracle::kStatus, Oracle::kDurability, Oracle::kInvariants, Oracle::kRedundancy},
       "group_splits"},
      {"M317", {Oracle::kInvariants}, "exports_judged"},
      {"M318", {Oracle::kExactlyOnce, Oracle::kLinearizability}, "referrals"},
      {"M319", {Oracle::kDurability}, "drill_majorities_lost"},
      {"M320",
       {Oracle::kCrash, Oracle::kInvariants, Oracle::kLinearizability, Oracle::kDurability},
       "transactions_decided"},
      {"M321", {Oracle::kInvariants}, "transactions_decided"},
      {"M322", {Oracle::kElectionSafety}, "transactions_decided", true},
      {"M323", {Oracle::kLiveness}, "faults_after_final", true},
  };
}

// Of where groups lie, and of how their leaders reach the chunk servers.
inline std::vector<Mutant> group_layout_mutants() {
  return {
      {"M421", {Oracle::kSpace}, "drill_orphans_in_groups"},
      {"M415", {Oracle::kGroupLayout}, ""},
      {"M416", {Oracle::kGroupLayout}, ""},
      {"M417", {Oracle::kGroupLayout}, ""},
      {"M418", {Oracle::kGroupLayout}, ""},
  };
}

// Of the moments at which a group splits, gets a new leader or loses a server.
inline std::vector<Mutant> group_change_mutants() {
  return {
      {"M425", {Oracle::kExactlyOnce}, "group_splits"},
      {"M5704", {Oracle::kLiveness}, "group_splits"},
      {"M5705", {Oracle::kLiveness}, "group_splits"},
      {"M426", {Oracle::kInvariants}, "faults_after_takeover"},
      {"M453", {Oracle::kQuorumIntersection}, "group_splits", true},
      {"M427", {Oracle::kStatus}, "group_splits"},
      {"M520", {Oracle::kRights, Oracle::kLockout}, "admitted.user_at_work", true},
      {"M526", {Oracle::kPosixModel, Oracle::kLockout}, "root_keys_replaced", true},
      {"M527", {Oracle::kLinearizability}, "group_splits", true},
  };
}

// Of the reads of several groups, and of the work that each group does by itself.
inline std::vector<Mutant> local_work_mutants() {
  const std::vector reads{Oracle::kLinearizability, Oracle::kLinearizationSearch};
  return {
      {"M400", reads, "shaped_pages"},
      {"M401", {Oracle::kLinearizability, Oracle::kInvariants}, "shaped_pages"},

      {"M403", {Oracle::kInvariants, Oracle::kLinearizability}, "group_splits"},
      {"M404", {Oracle::kInvariants, Oracle::kCrash}, "group_splits"},
      {"M405", {Oracle::kInvariants, Oracle::kLinearizability}, "group_splits"},
      {"M406", reads, "transactions_decided"},
  };
}

inline std::vector<Mutant> import_mutants() {
  return {
      {"M441", {Oracle::kInvariants}, "imports_judged"},
      {"M442", {Oracle::kInvariants}, "imports_judged"},
      {"M443", {Oracle::kInvariants}, "exports_judged"},
      {"M525", {Oracle::kInvariants}, "exports_judged", true},
  };
}

}  // namespace dogfs::sim
