#pragma once
// PageCache: keeps the kernel's pages of a file coherent, and preserves them across the mount's own
// writes (README.md). Owned by the FileSystem; one thread; any number of calls at a time.

#include <cstdint>

#include "nodes/mount/cluster_calls.h"
#include "nodes/mount/open_state.h"

namespace dogfs::mount {

class PageCache {
 public:
  PageCache(MountParts& parts, ClusterCalls& calls) : parts_(parts), calls_(calls) {}

  // Every reply with attributes must pass through one of these three, and then be sent at once.
  // for_kernel() is for replies that only the kernel uses, and no program sees.
  static Stat for_kernel(Inode& inode, Stat stat);
  // Adjusts the attributes of a reply that a program may see through stat(2).
  Stat for_program(Inode& inode, Stat stat);
  // Adjusts the reply to a setattr, whose new mtime the kernel accepts without dropping its pages.
  static Stat after_change(Inode& inode, Stat stat);

  // Whether another client has written to an open file, and the kernel still has the old pages.
  static bool hides_remote_change(const Inode& inode);
  // Makes the kernel drop pages that hide another client's write. Call before sending attributes.
  Task<> reveal_remote_change(InodePointer inode);

  // Call after a change that the kernel has also made in its pages.
  static void keep_pages(Inode& inode, uint64_t length);
  // Call after a change that the kernel's pages lack. The kernel then drops them before its next
  // read.
  static void drop_cached_pages(Inode& inode);
  // Call after an append that has bypassed the pages, and before the reply to it.
  Task<> drop_last_page(InodePointer inode, uint64_t old_length);

 private:
  MountParts& parts_;
  ClusterCalls& calls_;
};

}  // namespace dogfs::mount
