#pragma once
// Sweep: deletes packs, after it has copied the blobs that are to stay. It is the only code that
// deletes data. Owned by a prune or a repair, which holds the lock and has loaded the index.

#include <vector>

#include "nodes/backup/store/pack_writer.h"
#include "nodes/backup/store/store_lock.h"

namespace dogfs::backup {

class Sweep {
 public:
  Sweep(Repository& repository, StoreLock& lock)
      : repository_(repository), lock_(lock), writer_(repository) {}

  // Chooses the packs that are doomed or damaged, or of which a quarter does not stay.
  // `stays` goes by the numbers of the index. Returns the bytes that will be freed.
  uint64_t plan(std::vector<bool> stays);
  Task<Result<void>> run(Nursery& children);

 private:
  Task<Result<void>> rescue(Pack pack);
  Task<Result<void>> replace(std::vector<Pack*> packs);

  Repository& repository_;
  StoreLock& lock_;
  PackWriter writer_;
  std::vector<bool> stays_;
  std::vector<Pack*> unused_;
  std::vector<Pack*> partly_used_;
};

}  // namespace dogfs::backup
