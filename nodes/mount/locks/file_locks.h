#pragma once
// FileLocks: flock(2) and the byte ranges of fcntl(2), across mounts. The cluster keeps the locks,
// under the file's lease. A lock is released only after the changes that it guards are committed,
// and is granted only after the caches show the changes of its earlier holders. Owned by the
// FileSystem; one thread. Callers leave the lease id of a lock unset.

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/mount/locks/cache_barrier.h"
#include "nodes/mount/write_back.h"

namespace dogfs::mount {

class FileLocks {
 public:
  FileLocks(MountParts& parts, ClusterCalls& calls, OpenFileLeases& claims, LockTable& table,
            WriteBack& writes, CacheBarrier& barrier)
      : parts_(parts),
        calls_(calls),
        claims_(claims),
        table_(table),
        writes_(writes),
        barrier_(barrier) {}

  struct Request {
    InodePointer inode;
    HolderPointer holder;
    metadata::FileLock lock;
  };
  // Takes a lock. On a conflict it gives EAGAIN or, with `interrupt`, waits: EINTR once that event
  // is set, and EDEADLK if the wait would close a cycle within this mount.
  Task<MountResult<>> acquire(Request request, Event* interrupt);
  // The unlock goes on in the background, however long the cluster is away. EIO: the lock was lost
  // before, or the cluster has not answered within the mount's timeout.
  Task<MountResult<>> unlock(Request request);
  // Returns the first conflicting lock. Its process id is 0 if another mount holds it.
  Task<MountResult<std::optional<metadata::FileLock>>> test(InodePointer inode,
                                                            metadata::FileLock lock);

  // A background unlock, started by begin_unlock(). Later lock requests on the file wait for it.
  struct Unlock {
    explicit Unlock(Env& env) : ended(env) {}
    Event ended;
    MountResult<> outcome;
  };
  std::shared_ptr<Unlock> begin_unlock(const Request& request);

 private:
  Instant deadline() const { return parts_.env.now() + parts_.options.timeout; }
  Task<> run_unlock(Request request, std::shared_ptr<Unlock> unlock, std::shared_ptr<Event> before);
  Task<MountResult<>> await_unlocks(InodePointer inode);
  Task<MountResult<>> commit_guarded_changes(Request request);
  Task<MountResult<>> try_lock(Request request);
  Task<MountResult<>> await_lock(Request request, Event* interrupt);
  bool would_deadlock(const Request& request) const;
  Task<MountResult<>> await_turn(InodePointer inode, Instant deadline);
  Task<MountResult<>> send(Request request);
  void take_answer(const Request& request, metadata::InodeChanged answer, RequestTime asked);

  MountParts& parts_;
  ClusterCalls& calls_;
  OpenFileLeases& claims_;
  LockTable& table_;
  WriteBack& writes_;
  CacheBarrier& barrier_;
  std::multimap<uint64_t, Request> waiting_;  // the blocked lock requests, by lock owner
};

}  // namespace dogfs::mount
