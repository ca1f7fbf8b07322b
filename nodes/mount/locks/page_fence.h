#pragma once
// PageFence: keeps what a fenced user has stored into mappings from being written after the fence.
// The mount cannot refuse a store, so it makes the kernel write those pages, and refuses them then.
// Owned by the FileSystem; one thread; any number of calls at a time.

#include <map>

#include "nodes/mount/cluster_calls.h"
#include "nodes/mount/locks/lock_table.h"

namespace dogfs::mount {

class PageFence {
 public:
  PageFence(MountParts& parts, const LockTable& table) : parts_(parts), table_(table) {}

  // Whether the file's dirty pages may hold stores of a fenced user.
  bool fences_off(InodeId file) const;
  // Call it before each unlock, and purge() afterwards.
  void note_unlock(const LockHolder& holder);
  Task<> purge(InodeId locked_file);

 private:
  struct Suspect {
    InodeId locked_file;
    InodeId mapped_file;
  };

  MountParts& parts_;
  const LockTable& table_;
  std::map<uint64_t, Suspect> suspects_;
  uint64_t last_suspect_ = 0;
};

}  // namespace dogfs::mount
