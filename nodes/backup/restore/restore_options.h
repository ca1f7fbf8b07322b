#pragma once
// The options of a restore into a cluster, and the pair of a backup's record and a cluster's entry
// that its parts work on. Plain values.

#include <string>

#include "nodes/backup/job_pool.h"
#include "nodes/backup/store/format.h"
#include "nodes/client/procedures/restoring/name_pairs.h"
#include "nodes/client/procedures/restoring/restore_report.h"
#include "nodes/gateway/auth/users_secret.h"

namespace dogfs::backup {

using RecordPair = procedures::NamePair<Record>;

struct RestoreOptions {
  std::string to = {};  // the target path; empty: restore to the original path
  bool mirror = false;  // restores all settings, and removes the entries that the backup lacks
  bool force = false;   // a mirror may replace and remove files that no restore has written
  bool dry_run = false;
  bool users = true;                   // false: users, access keys and policies are left alone
  bool settings = false;               // existing directories get their saved settings
  bool allow_public = false;           // private files may go into a public bucket
  bool saves_target = true;            // takes a snapshot before it changes an existing target
  nodes::AccessKey root_key = {};      // of the target cluster; it encrypts users' secrets
  nodes::AccessKey old_root_key = {};  // the root key of the cluster that was backed up
  ProgressObserver observer = {};
  procedures::RestoreReport report = {};
};

}  // namespace dogfs::backup
