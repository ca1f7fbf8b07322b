#pragma once
// The mutants of mounts, for the table of ../mutants.h. The programs of README.md and the model of
// POSIX find them.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

inline std::vector<Mutant> mount_mutants() {
  const std::vector<Oracle> model = {Oracle::kPosixModel};
  return {
      {"M500",
       "a block that a write has split is freed",
       {Oracle::kInvariants, Oracle::kCrash},
       "mount_changes"},
      {"M3400",
       "a mostly overwritten block is never compacted",
       {Oracle::kSpace},
       "packs_compacted"},
      {"M3403", "a removed file lingers for ever", {Oracle::kExpiry}, "mount_replacements"},
      {"M501", "a mount writes after it has lost its claim", model, "mount_claims_lost"},
      {"M502", "the kernel keeps its pages when it gets a lock", model, "mount_locks"},
      {"M503", "a file grows before its bytes are there", model, "mount_log_reads"},
      {"M504",
       "a mount uses one seed for several writes",
       {Oracle::kSecrecy},
       "mount_seeds_judged"},
      {"M505",
       "the locks of a dead mount stay",
       {Oracle::kExpiry, Oracle::kInvariants},
       "mount_locks"},
      {"M506",
       "a write changes a span that a copy has, too",
       {Oracle::kPosixModel, Oracle::kInvariants, Oracle::kCrash},
       "mount_spans"},
      {"M507", "a download loses its bytes to a write", model, "mount_downloads", true},
      {"M508",
       "a file with hard links goes with its first name",
       {Oracle::kPosixModel, Oracle::kInvariants, Oracle::kCrash},
       "mount_links"},
      {"M509", "a merge brings back overwritten bytes", model, "mount_merges", true},
      {"M510", "equal lock owners of two mounts are one owner", model, "mount_locks"},
      {"M511", "a file that was just opened goes with its name", model, "mount_replacements"},
      {"M512", "every user may share a mount", {Oracle::kRights}, "secure_runs"},
      {"M513", "a user who may only read writes in place", {Oracle::kRights}, "secure_runs"},
      {"M514", "a commit fails, and no descriptor hears of it", model, "mount_commits_failed"},
      {"M515", "an append goes where its mount saw the end", model, "mount_appends"},
      {"M516", "a lock is released before its bytes are committed", model, "mount_locks"},
      {"M517", "a replaced file opens as the old file", model, "mount_replacements"},
      {"M518", "close returns before the bytes are committed", model, "mount_changes"},
      {"M3700", "an ACL grants more than its mask", {Oracle::kRights}, "mount_acls_enforced"},
      {"M3701", "a new file ignores its directory's default ACL", model, "mount_acls_read"},
      {"M3702", "a capability outlives the bytes of its program", model, "mount_acls_read"},
      {"M3500", "only open descriptors are told of a lost write", model,
       "mount_writes_lost_in_crashes"},
      {"M3501", "an outage drops dirty bytes", model, "mount_diaries"},
      {"M3502", "a cached page keeps zeros where bytes were appended", model,
       "mount_diaries_followed"},
      {"M3503", "lseek takes mapped bytes for a hole", model, "mount_mapped_writes"},
      {"M3504", "the close of a duplicate ends a version", model, "mount_saves_counted"},
      {"M5401", "a cache outlasts its stated time", model, "mount_looks_after_expiry"},
      {"M5402", "a cache hides its mount's own change", model, "mount_looks_cached"},
      {"M5403", "a cache outlasts a lock", model, "mount_looks_after_lock"},
      {"M5404", "a cached open gets a file that may be gone", model, "mount_looks_after_expiry"},
      {"M5405", "an unfinished listing hides its mount's own change", model, "mount_looks"},
  };
}

inline std::vector<Mutant> claim_mutants() {
  const std::vector<Oracle> model = {Oracle::kPosixModel};
  return {
      {"M3600", "the next holder of a lock sees a stale journal", model, "mount_lock_journals"},
      {"M3601", "the holder of a lock is not fenced after a crash", model, "mount_locks"},
      {"M3602", "a lock that is split loses its upper part", model, "mount_locks_split"},
      {"M3603",
       "a lock is regained although another owner had it",
       {Oracle::kPosixModel, Oracle::kInvariants},
       "mount_locks"},
      {"M3604", "a lock guards only the changes of its own file", model, "mount_locks"},
      {"M3605", "a lost lock stops all users of its mount", model, "mount_locks"},
      {"M3606", "stores into a mapping outlast the fence", model, "mount_holders_robbed"},
      {"M519",
       "a claim ends although it was renewed meanwhile",
       {Oracle::kExpiry},
       "mount_claims_lost",
       true},
      {"M524",
       "a leader ends a claim that a split has given to another group",
       {Oracle::kExpiry},
       "group_splits",
       true},
  };
}

}  // namespace dogfs::sim
