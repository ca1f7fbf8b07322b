#pragma once
// PageFence: keeps a user who has lost a lock (is fenced) from changing files through mmap. The
// mount cannot refuse a store to memory, so it makes the kernel write the dirty pages back, and
// refuses those writes. Owned by the FileSystem; one thread; any number of calls at a time.

#include <map>

#include "nodes/mount/cluster_calls.h"
#include "nodes/mount/locks/lock_table.h"

namespace dogfs::mount {

class PageFence {
 public:
  PageFence(MountParts& parts, const LockTable& table) : parts_(parts), table_(table) {}

  // Whether the file's dirty pages may hold mmap writes of a user who has lost a lock.
  bool fences_off(InodeId file) const;
  // Call before each unlock, and purge() after it, to discard mmap writes made under a lost lock.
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
