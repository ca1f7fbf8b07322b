#pragma once
// FileLocks: flock(2) and the byte ranges of fcntl(2), across mounts. The cluster keeps the locks,
// under the file's claim. Each change of a lock first commits what was written, and a lock is
// granted only after the kernel has dropped what others have changed. Owned by the FileSystem; one
// thread.

#include "nodes/mount/write_back.h"

namespace dogfs::mount {

class FileLocks {
 public:
  FileLocks(MountParts& parts, ClusterCalls& calls, Claims& claims, WriteBack& writes)
      : parts_(parts), calls_(calls), claims_(claims), writes_(writes) {}

  // With `interrupt` it waits for the lock: EINTR once that event is set. Without, EAGAIN.
  Task<Outcome<>> set(InodePointer inode, metadata::FileLock lock, Event* interrupt);
  // The first lock in the way; its process is 0 if another mount has it.
  Task<Outcome<std::optional<metadata::FileLock>>> test(InodePointer inode,
                                                        metadata::FileLock lock);

 private:
  Task<Outcome<>> unlock(InodePointer inode, metadata::FileLock lock);
  Task<Outcome<>> try_lock(InodePointer inode, metadata::FileLock lock);
  Task<Outcome<>> send(InodePointer inode, metadata::FileLock lock);

  MountParts& parts_;
  ClusterCalls& calls_;
  Claims& claims_;
  WriteBack& writes_;
};

}  // namespace dogfs::mount
