#pragma once
// One run of `dogfs backup`: a backup, then a prune of the backups of the same cluster and path.
// If the store is full, the prune comes first and the backup is tried again. No backup that the
// rules keep is ever removed to make space.

#include <functional>
#include <optional>

#include "nodes/backup/backup.h"
#include "nodes/backup/upkeep.h"

namespace dogfs::backup {

struct RotationOptions {
  BackupOptions backup;
  std::optional<metadata::KeepRules> keep = {};  // absent: nothing is pruned
  // Called when a manifest is stored, also that of an incomplete backup.
  std::function<void(const BackupSummary&)> on_backup = [](const BackupSummary&) {};
  std::function<void(const PruneSummary&)> on_prune = [](const PruneSummary&) {};
};

// Succeeds only if the backup is complete and the prune has finished. Errors of back_up() and
// prune().
Task<Result<void>> back_up_and_prune(Repository& repository, nodes::Client& client,
                                     RotationOptions options);

}  // namespace dogfs::backup
