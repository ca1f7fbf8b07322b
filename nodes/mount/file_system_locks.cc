// FileSystem: the requests on locks.

#include "nodes/mount/errors.h"
#include "nodes/mount/file_system.h"

namespace dogfs::mount {

void FileSystem::fail_lock_holder(const LockHolder& holder) {
  for (const auto& [handle, file] : descriptions_)
    if (file->inode->file == holder.record.file && holder.is_of({file->uid}))
      file->has_lost_locks = true;
  writes_.fail_changes_of(holder.users());
}

// Finds a usable handle for the write-back of mapped pages. Linux uses the handle that mapped the
// file last, which may have been revoked when another user lost a lock.
MountResult<FileSystem::Description> FileSystem::writer_of_pages(HandleNumber handle) {
  const InodeId id = parts_.records.file_of(handle);
  const auto mapper = descriptions_.find(handle);
  const bool is_outdated = mapper != descriptions_.end() && mapper->second->has_lost_state;
  if (!page_fence_.fences_off(id) && !is_outdated) {
    if (auto own = description(handle)) return own;
    for (const auto& [number, file] : descriptions_)
      if (file->inode->file.file == id && file->mode.reads && file->mode.writes &&
          !file->is_revoked())
        return file;
  }
  // The kernel keeps a refused page, and would send its bytes again with the next store.
  if (const InodePointer inode = parts_.inodes.find(id)) {
    ++inode->foreign_changes;
    calls_.settle_caches_soon(inode);
  }
  return refuse(EIO);
}

void FileSystem::note_flush(HandleNumber handle, uint64_t lock_owner) {
  const metadata::FileLock all{.owner = lock_owner};
  if (const auto holder = lock_table_.find(parts_.records.file_of(handle), all)) {
    page_fence_.note_unlock(*holder);
    lock_table_.record_lock_as_held(holder, all);
  }
}

// Lists the locks that end with this handle. The kernel sends no unlock for F_OFD_SETLK ranges.
std::vector<FileLocks::Request> FileSystem::unlocks_at_release(HandleNumber handle) const {
  const InodeId file = parts_.records.file_of(handle);
  std::vector<FileLocks::Request> unlocks;
  for (const HolderPointer& holder : lock_table_.holders_of(file)) {
    const metadata::FileLock& span = holder->record.span;
    if (holder->record.handle == handle)
      unlocks.push_back(
          {parts_.inodes.find(file), holder, {.owner = span.owner, .whole = span.whole}});
  }
  return unlocks;
}

void FileSystem::note_release(HandleNumber handle) {
  for (const auto& request : unlocks_at_release(handle)) {
    page_fence_.note_unlock(*request.holder);
    lock_table_.record_lock_as_held(request.holder, request.lock);
  }
}

Task<MountResult<>> FileSystem::unlock(HandleNumber handle, metadata::FileLock lock) {
  const InodeId file = parts_.records.file_of(handle);
  MountResult<> outcome;
  if (const HolderPointer holder = lock_table_.find(file, lock)) {
    page_fence_.note_unlock(*holder);
    outcome = co_await locks_.unlock({parts_.inodes.find(file), holder, lock});
  }
  co_await page_fence_.purge(file);
  co_return outcome;
}

Task<ErrnoResult<>> FileSystem::lock(Caller caller, HandleNumber handle, metadata::FileLock lock,
                                     Event* interrupt) {
  lock.claim = {};
  if (const auto file = description(handle); file && (*file)->state().hidden_appender == handle)
    WriteBack::end_append(*(*file)->inode);
  if (lock.last >= INT64_MAX) lock.last = UINT64_MAX;  // no file offset exceeds INT64_MAX
  // Allow an unlock even on a revoked descriptor: it lets a user who lost a lock write again.
  if (lock.type == metadata::LockType::kUnlocked) co_return co_await unlock(handle, lock);
  // A flock's owner stands for the address of the kernel's open file. If another handle has that
  // owner, its file is closed, and its release is still waiting for reads ahead.
  if (const HolderPointer closed = lock_table_.find(parts_.records.file_of(handle), lock);
      closed && lock.whole && closed->record.handle != handle)
    std::ignore = co_await unlock(handle, {.owner = lock.owner, .whole = true});
  co_await page_fence_.purge(parts_.records.file_of(handle));
  CO_TRY(file, description(handle));
  const HolderPointer holder = lock_table_.find_or_add(
      {.file = file->inode->file,
       .span = {.owner = lock.owner, .whole = lock.whole, .process = lock.process},
       .handle = handle,
       .users = {caller.uid, file->uid}},
      parts_.env.now());
  if (!holder) co_return refuse(ENOLCK);
  co_return co_await locks_.acquire({file->inode, holder, lock}, interrupt);
}

Task<ErrnoResult<std::optional<metadata::FileLock>>> FileSystem::test_lock(
    HandleNumber handle, metadata::FileLock lock) {
  CO_TRY(file, description(handle));
  co_return co_await locks_.test(file->inode, lock);
}

Task<> FileSystem::leave_cluster() {
  co_await claims_.release_all();
  co_await leases_.release_all();
  co_await registration_.end();
}

}  // namespace dogfs::mount
