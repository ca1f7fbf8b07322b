#pragma once
// PackSweep: deletes packs, after it has copied the blobs that are to stay. It is the only code
// that deletes data. Owned by a prune or a repair, which holds the lock and has loaded the index.

#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/backup/store/pack_writer.h"
#include "nodes/backup/store/store_lock.h"

namespace dogfs::backup {

class PackSweep {
 public:
  // `mark_held` marks the packs that readers need now. It is called before each deletion.
  using MarkHeld = std::function<Task<Result<void>>()>;
  PackSweep(Repository& repository, StoreLock& lock, MarkHeld mark_held)
      : repository_(repository),
        lock_(lock),
        mark_held_(std::move(mark_held)),
        writer_(repository) {}

  // Chooses the packs to delete: those that an interrupted prune has marked, that are damaged, or
  // at least a quarter unused. `stays` is indexed by blob number.
  void plan(std::vector<bool> stays);
  // Needs free space only for the kept blobs of one pack. kNoSpace says how much that is.
  Task<Result<void>> run(Nursery& children);
  // The bytes that run() frees, without the packs that readers have come to hold since plan().
  uint64_t freed_bytes() const;

 private:
  struct ChosenPack {
    Pack* pack;
    uint64_t kept_bytes;
    uint64_t freed_bytes;
  };
  bool has_kept_blobs(const Pack& pack, std::string_view bytes);
  Task<Result<void>> copy_kept_blobs(Pack pack);
  Task<Result<void>> replace_in_rounds();
  Task<Result<void>> replace(std::vector<Pack*> packs);

  Repository& repository_;
  StoreLock& lock_;
  const MarkHeld mark_held_;
  PackWriter writer_;
  std::vector<bool> stays_;
  std::vector<ChosenPack> chosen_;  // by rising kept_bytes
};

}  // namespace dogfs::backup
