#pragma once
// Verifies the backups of a store, and prunes them. Neither needs a cluster. Both are safe to
// interrupt anywhere, and take a Repository that nothing has used yet.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/api/schedules/keep_rules.h"
#include "nodes/backup/job_pool.h"
#include "nodes/backup/store/repository.h"

namespace dogfs::backup {

struct VerifyOptions {
  bool quick = false;  // reads the trees, and only checks that the packs are listed
  // Drops damaged blobs, so that the next backup stores them again. That heals older backups, too.
  bool repair = false;
  ProgressObserver observer = {};
};
struct VerifySummary {
  uint64_t backups = 0;
  std::vector<uint64_t> damaged_backups = {};  // the numbers of the damaged backups
  uint64_t damaged_objects = 0;
  bool is_intact() const { return damaged_backups.empty() && damaged_objects == 0; }
};
// Damage is no error. The observer gets each damaged object, and the files that it affects.
Task<Result<VerifySummary>> verify(Repository& repository, VerifyOptions options);

// The cluster and the path that a series of backups shares.
using Series = std::pair<ClusterId, std::string>;

struct PruneOptions {
  metadata::KeepRules keep = {};        // for the backups of each cluster and path
  std::optional<uint64_t> remove = {};  // the number of a backup to remove in any case
  bool dry_run = false;
  ProgressObserver observer = {};
  // Limits `keep` to the backups of this cluster and path.
  std::optional<Series> series = {};
  std::optional<std::string> path = {};  // limits `keep` to this path, in any cluster
};
struct PruneSummary {
  std::vector<uint64_t> removed = {};  // numbers of backups
  uint64_t kept = 0;
  uint64_t freed_bytes = 0;
  std::vector<uint64_t> being_read = {};  // backups that are kept only because they have a reader
};
// Passes over the backups that a restore or a verify is reading.
// kCorrupt, before anything is deleted: a kept backup is damaged. kPrecondition:
// another run has the store.
Task<Result<PruneSummary>> prune(Repository& repository, PruneOptions options);

}  // namespace dogfs::backup
