#pragma once
// BackupScan: walks the trees of backups, and finds the blobs that they need and those that they
// lack. A part that several backups share is read once, unless it is damaged. Owned by a
// verification or a prune, and made after the index is loaded.

#include <string>
#include <vector>

#include "nodes/backup/job_pool.h"
#include "nodes/backup/store/repository.h"

namespace dogfs::backup {

class BackupScan {
 public:
  explicit BackupScan(Repository& repository);

  // With kLacksRecords, directory listings are lost, so it is unknown which blobs the backup needs.
  enum class Health : uint8_t { kIntact, kLacksData, kLacksRecords };
  // The observer gets each entry that cannot be restored. Errors: those of the Store.
  Task<Result<Health>> walk(Manifest manifest, ProgressObserver observer);

  // `readable` and `needed` are indexed by blob number. The caller fills `readable` before a walk.
  std::vector<bool> readable;
  std::vector<bool> needed;

 private:
  Task<Result<Health>> walk_records(BlobId id, std::string path, ProgressObserver observer);
  Task<Result<Health>> walk_entry(Record record, std::string path, ProgressObserver observer);

  Repository& repository_;
  std::vector<bool> walked_;  // blobs of records whose whole subtree is intact
  uint64_t backup_ = 0;
};

}  // namespace dogfs::backup
