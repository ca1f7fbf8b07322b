#pragma once
// DirectoryLockWatch: warns of locks on a mount's directories. Linux gives FUSE directories no lock
// operations (fuse_dir_operations in fs/fuse/dir.c), so it grants such locks itself, and they do
// not hold across mounts. Only these locks appear in /proc/locks. Owned by the supervisor.

#include <chrono>

#include "net/line_log.h"
#include "tools/mount/mount_table.h"

namespace dogfs::tool {

class DirectoryLockWatch {
 public:
  // Checks /proc/locks every few seconds, however often it is called, and warns at most hourly.
  void look(const MountEntry& mount, net::LineLog& log);

 private:
  std::chrono::steady_clock::time_point next_;
};

}  // namespace dogfs::tool
