#pragma once
// Turns the values of libfuse and the kernel into those of nodes/mount, and back.
// Pure.

#include <optional>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "core/base/time.h"
#include "core/namespace/api/posix/inode_status.h"
#include "nodes/mount/requests.h"
#include "tools/mount/fuse_library.h"

namespace dogfs::tool {

double fuse_seconds(Duration duration);
struct stat fuse_stat(const mount::Stat& stat);
fuse_entry_param fuse_entry(const mount::KernelEntry& entry);
struct statvfs fuse_space(const mount::FileSystemSpace& space);
// The result has the type F_UNLCK if there is no conflicting lock.
struct flock fuse_lock(const std::optional<metadata::FileLock>& lock);

mount::Caller caller_of(fuse_req_t request);
mount::OpenMode open_mode_of(int flags);
// Returns nothing if the mode names no kind of file.
std::optional<mount::NewInode> new_inode_of(mode_t mode, dev_t device);
mount::StatChange stat_change_of(const struct stat& values, int to_set, WallTime now);
metadata::FileLock range_lock_of(const struct flock& lock, uint64_t owner);
metadata::FileLock whole_file_lock_of(int operation, uint64_t owner);

}  // namespace dogfs::tool
