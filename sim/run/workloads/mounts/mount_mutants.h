#pragma once
// The mutants of mounts, for the table of ../mutants.h. The programs of README.md and the model of
// POSIX find them.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

inline std::vector<Mutant> mount_mutants() {
  const std::vector<Oracle> model = {Oracle::kPosixModel, Oracle::kErrors};
  return {
      {"M500", {Oracle::kInvariants, Oracle::kCrash}, "mount_changes"},
      {"M3400", {Oracle::kSpace}, "packs_compacted"},
      {"M3403", {Oracle::kExpiry}, "mount_replacements"},
      {"M501", model, "mount_claims_lost"},
      {"M502", model, "mount_locks"},
      {"M503", model, "mount_log_reads"},
      {"M504", {Oracle::kSecrecy}, "mount_seeds_judged"},
      {"M505", {Oracle::kExpiry, Oracle::kInvariants}, "mount_locks"},
      {"M506", {Oracle::kPosixModel, Oracle::kInvariants, Oracle::kCrash}, "mount_spans"},
      {"M507", model, "mount_downloads", true},
      {"M508", {Oracle::kPosixModel, Oracle::kInvariants, Oracle::kCrash}, "mount_links"},
      {"M509", model, "mount_merges", true},
      {"M510", model, "mount_locks"},
      {"M511", model, "mount_replacements"},
      {"M512", {Oracle::kRights}, "secure_runs"},
      {"M513", {Oracle::kRights}, "secure_runs"},
      {"M514", model, "mount_commits_failed"},
      {"M515", model, "mount_appends"},
      {"M516", model, "mount_locks"},
      {"M517", model, "mount_replacements"},
      {"M518", model, "mount_changes"},
      {"M3700", {Oracle::kRights}, "mount_acls_enforced"},
      {"M3701", model, "mount_acls_read"},
      {"M3702", model, "mount_acls_read"},
      {"M3500", model, "mount_writes_lost_in_crashes"},
      {"M3501", model, "mount_diaries"},
      {"M3502", model, "mount_generated_calls"},
      {"M3503", model, "mount_mapped_writes"},
      {"M3504", model, "mount_saves_counted"},
      {"M7840", model, "mount_crashes_between_calls"},
      {"M7841", model, "mount_writes_lost_in_crashes"},
      {"M7843", model, "mount_crashes_in_calls"},
      {"M7844", model, "mount_saves_counted"},
      {"M8400", model, "mount_contended_crashes"},
      {"M8401", model, "mount_removed_logs_read"},
      {"M5401", model, "mount_looks_after_expiry"},
      {"M5402", model, "mount_looks_cached"},
      {"M5403", model, "mount_looks_after_lock"},
      {"M5404", model, "mount_looks_after_expiry"},
      {"M5405", model, "mount_looks"},
      {"M7740", model, "mount_leased_changes"},
      {"M7741", model, "mount_leased_changes"},
      {"M7742", model, "mount_leased_changes"},
      {"M7743", model, "mount_leased_changes"},
      {"M7720", model, "mount_generated_calls"},
      {"M7721", model, "mount_generated_calls"},
      {"M7722", model, "mount_generated_calls"},
      {"M7723", model, "mount_generated_calls"},
      {"M7724", model, "mount_generated_calls"},
      {"M7725", model, "mount_generated_calls"},
      {"M7726", model, "mount_generated_calls"},
      {"M7727", model, "mount_generated_calls"},
      {"M7728", model, "mount_generated_calls"},
  };
}

inline std::vector<Mutant> claim_mutants() {
  const std::vector<Oracle> model = {Oracle::kPosixModel, Oracle::kErrors};
  return {
      {"M3600", model, "mount_lock_journals"},
      {"M3601", model, "mount_locks"},
      {"M3602", model, "mount_locks_split"},
      {"M3603", {Oracle::kPosixModel, Oracle::kInvariants}, "mount_locks"},
      {"M3604", model, "mount_locks"},
      {"M3605", model, "mount_locks"},
      {"M3606", model, "mount_holders_robbed"},
      {"M519", {Oracle::kExpiry}, "mount_claims_lost", true},
      {"M524", {Oracle::kExpiry}, "group_splits", true},
  };
}

}  // namespace dogfs::sim
