#pragma once
// The options and the result of a restore into a cluster, from a snapshot or from a backup.
// Plain values.

#include "nodes/client/procedures/job_pool.h"
#include "nodes/client/procedures/restoring/restore_report.h"

namespace dogfs::procedures {

struct RestoreOptions {
  std::string to = {};   // the target path; empty: restore to the original path
  bool removes = false;  // from a snapshot: removes the names that it lacks, as a user does
  bool mirror = false;   // from a backup: restores all settings, and removes all that it lacks
  bool force = false;    // a mirror may replace and remove files that no restore has written
  bool dry_run = false;
  std::optional<bool> users = {};  // also users, keys and policies; default: only from a backup
  bool settings = false;           // existing directories get their saved settings
  bool allow_public = false;       // private files may go into a public bucket
  bool saves_target = true;        // takes a snapshot before it changes an existing target
  ProgressObserver observer = {};
  RestoreReport report = {};
};

struct RestoreSummary {
  uint64_t files = 0;  // files that were written or changed
  uint64_t bytes = 0;  // file data that was read from the store, or taken from the snapshot
  uint64_t directories = 0;
  uint64_t unchanged = 0;
  uint64_t removed = 0;          // except in a mirror, a whole tree counts as one
  uint64_t separated_links = 0;  // hard links that the target refused, and that became copies
  uint64_t locked = 0;           // versions that a mirror has kept because of their object lock
  uint64_t unreadable_keys = 0;  // access keys whose secrets need another root key
  uint64_t failed = 0;
  Code first_failure = Code::kIo;
};

}  // namespace dogfs::procedures
