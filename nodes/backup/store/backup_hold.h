#pragma once
// Holds: a reader of backups tells prunes and repairs what it reads, by an object in locks/ that it
// keeps rewriting. The reader first stores its hold, and then looks whether the backup still
// exists. A prune first stores its intent, and then reads the holds (../README.md).

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "nodes/backup/store/repository.h"

namespace dogfs::backup {

using HoldNote = std::function<void(const std::string&)>;

// Runs `work` while prunes pass over the backup `number` and its packs. Brings the repository's
// index up to date first. If the store takes no hold, because it is read-only or full, `note` says
// so and `work` runs all the same. kNotFound, before `work` begins: the backup is gone. A cancelled
// call leaves the hold to lapse.
Task<Result<void>> while_holding_backup(Repository& repository, uint64_t number, HoldNote note,
                                        std::function<Task<Result<void>>()> work);
// The same for all backups and packs of the store. `work` reads the manifests and the index itself.
Task<Result<void>> while_holding_store(Repository& repository, HoldNote note,
                                       std::function<Task<Result<void>>()> work);

// A hold lapses once its date is so far from the clock of a prune, which then also sees no renewal
// for `lock_silence`. So a reader may be paused for a while, and a wrong clock ends no live hold.
inline Duration hold_lifetime(const RepositoryOptions& options) {
  return 15 * options.lock_silence;
}

struct BackupHold {
  WallTime renewed = {};
  // Copies, so that a prune finds the blobs even if the backup is gone. Empty: the whole store.
  std::vector<Manifest> manifests = {};
};

// Finds the holds of a store. Owned by a prune or a repair. Errors: those of the Store.
class HoldFinder {
 public:
  explicit HoldFinder(Repository& repository) : repository_(repository) {}

  // The live holds that no earlier call has returned.
  Task<Result<std::vector<BackupHold>>> new_holds();
  // Deletes the holds that new_holds() has found lapsed or released.
  Task<Result<void>> remove_ended();

 private:
  Task<Result<bool>> is_listed(std::string name);
  Task<Result<std::optional<BackupHold>>> read_if_live(std::string name);

  Repository& repository_;
  std::vector<std::string> live_;
  std::map<std::string, Buffer> ended_;  // with their last content; empty if it is unreadable
};

}  // namespace dogfs::backup
