// FileSystem: the requests on locks.

#include "nodes/mount/errors.h"
#include "nodes/mount/file_system.h"

namespace dogfs::mount {

Task<> FileSystem::release_locks(Description file, std::optional<uint64_t> flock_owner) {
  if (flock_owner)
    std::ignore = co_await locks_.set(file->inode, {.owner = *flock_owner, .whole = true}, nullptr);
  // The kernel sends no unlock for the locks of an open file description (F_OFD_SETLK).
  for (const uint64_t owner : file->lock_owners)
    std::ignore = co_await locks_.set(file->inode, {.owner = owner}, nullptr);
}

Task<Outcome<>> FileSystem::lock(HandleNumber handle, metadata::FileLock lock, Event* interrupt) {
  const auto found = descriptions_.find(handle);
  if (found == descriptions_.end()) co_return refuse(EBADF);
  const Description file = found->second;
  if (file->has_lost_locks()) {
    claims_.give_up(*file->inode, lock);
    co_return refuse(EIO);
  }
  parts_.records.note_lock(handle);
  if (!lock.whole && lock.type != metadata::LockType::kUnlocked)
    file->lock_owners.insert(lock.owner);
  co_return co_await locks_.set(file->inode, lock, interrupt);
}

Task<Outcome<std::optional<metadata::FileLock>>> FileSystem::test_lock(HandleNumber handle,
                                                                       metadata::FileLock lock) {
  CO_TRY(file, description(handle));
  co_return co_await locks_.test(file->inode, lock);
}

}  // namespace dogfs::mount
