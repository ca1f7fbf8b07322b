#pragma once
// PackSweep: deletes packs, after it has copied the blobs that are to stay. It is the only code
// that deletes data. Owned by a prune or a repair, which holds the lock and has loaded the index.

#include <string_view>
#include <vector>

#include "nodes/backup/store/pack_writer.h"
#include "nodes/backup/store/store_lock.h"

namespace dogfs::backup {

class PackSweep {
 public:
  PackSweep(Repository& repository, StoreLock& lock)
      : repository_(repository), lock_(lock), writer_(repository) {}

  // Chooses the packs to delete: those that an interrupted prune has marked, that are damaged, or
  // at least a quarter unused. `stays` is indexed by blob number. Returns the bytes to be freed.
  uint64_t plan(std::vector<bool> stays);
  // Needs free space only for the kept blobs of one pack. kNoSpace says how much that is.
  Task<Result<void>> run(Nursery& children);

 private:
  struct ChosenPack {
    Pack* pack;
    uint64_t kept_bytes;
  };
  bool has_kept_blobs(const Pack& pack, std::string_view bytes);
  Task<Result<void>> copy_kept_blobs(Pack pack);
  Task<Result<void>> replace_in_rounds();
  Task<Result<void>> replace(std::vector<Pack*> packs);

  Repository& repository_;
  StoreLock& lock_;
  PackWriter writer_;
  std::vector<bool> stays_;
  std::vector<ChosenPack> chosen_;  // by rising kept_bytes
};

}  // namespace dogfs::backup
