#pragma once
// HeldBackups: what the readers of a store still need. It marks each pack with a blob of a held
// backup as held, since a reader's index may name any copy. Owned by a prune or a repair, and
// used after the index is loaded. Errors: those of the Store.

#include <set>
#include <string>

#include "nodes/backup/store/backup_hold.h"

namespace dogfs::backup {

class HeldBackups {
 public:
  explicit HeldBackups(Repository& repository) : repository_(repository), finder_(repository) {}

  // Reads the holds again. Call it after storing an intent to delete, and before deleting.
  Task<Result<void>> refresh();
  // Whether refresh() has seen a reader of the manifest with this object name.
  bool is_held(const std::string& manifest) const {
    return holds_store_ || manifests_.contains(manifest);
  }
  // Deletes the holds of dead readers.
  Task<Result<void>> remove_ended() { return finder_.remove_ended(); }

 private:
  Task<Result<void>> spare_packs_of(Manifest manifest);

  Repository& repository_;
  HoldFinder finder_;
  std::set<std::string> manifests_;
  bool holds_store_ = false;
};

}  // namespace dogfs::backup
