#include "nodes/mount/file_locks.h"

#include "core/base/mutation.h"
#include "nodes/mount/errors.h"

namespace dogfs::mount {
namespace {

using metadata::FileLock;
using metadata::LockType;

constexpr Duration kFirstPoll = 2ms;
constexpr Duration kPollEveryMax = 100ms;

}  // namespace

// A lock whose outcome is unknown may be held or not. So the mount gives up the claim.
Task<Outcome<>> FileLocks::send(InodePointer inode, FileLock lock) {
  const Asked asked = parts_.inodes.now();
  auto done = co_await calls_.change(
      {}, [&]() -> metadata::Operation { return metadata::LockFile{inode->file, lock}; });
  if (done ? done->obstacle == metadata::Obstacle::kClaimLost : done.error() == EIO) {
    claims_.lose(*inode, lock.claim);
    claims_.give_up(*inode, lock);
    co_return refuse(EIO);
  }
  if (!done) co_return refuse(done.error());
  if (done->status.appending) CO_TRY_VOID(co_await calls_.inspect(inode));
  parts_.inodes.accept(*inode, std::move(done->status), asked);
  co_return Outcome<>();
}

Task<Outcome<>> FileLocks::unlock(InodePointer inode, FileLock lock) {
  const std::shared_ptr<OpenState> state = inode->open;
  const std::pair owner(lock.owner, lock.whole);
  claims_.give_up(*inode, lock);
  if (!state->lock_owners.contains(owner)) co_return Outcome<>();
  // Mutant M516: a lock is released before the bytes that it has guarded are committed.
  if (!MUTANT("M516")) co_await writes_.drain(inode);
  claims_.give_up(*inode, lock);
  lock.claim = state->claim;
  if (!lock.claim) co_return refuse(EIO);

  // Now, since the owner may lock again before the answer has come.
  const bool is_last = releases_all(lock) && state->lock_owners.erase(owner) > 0;
  auto done = co_await send(inode, lock);
  if (!done && is_last && state->claim == lock.claim) state->lock_owners.insert(owner);
  co_return done;
}

Task<Outcome<>> FileLocks::try_lock(InodePointer inode, FileLock lock) {
  const std::shared_ptr<OpenState> state = inode->open;
  const uint64_t lost_locks = state->lost_locks;
  while (state->unlocking_releases > 0) co_await state->claim_changed.wait();
  co_await writes_.drain(inode);
  // A claim without locks may have ended unnoticed, and another will do.
  for (bool is_new = false;;) {
    is_new = is_new || !state->claim;
    CO_TRY_VOID(co_await claims_.claim(inode));
    lock.claim = state->claim;
    const auto done = co_await send(inode, lock);
    if (state->lost_locks != lost_locks) co_return refuse(EIO);
    if (done && state->claim == lock.claim) break;
    if (is_new || (!done && done.error() != EIO)) co_return refuse(done ? EIO : done.error());
  }
  state->lock_owners.emplace(lock.owner, lock.whole);
  // A commit under way may have made the change of another mount look like this mount's own.
  if (state->is_committing) co_await writes_.drain(inode);
  // Mutant M502: the kernel keeps its pages when it gets a lock.
  if (MUTANT("M502")) inode->invalidated_changes = inode->foreign_changes;
  co_await calls_.settle_caches(inode);
  co_return Outcome<>();
}

Task<Outcome<>> FileLocks::set(InodePointer inode, FileLock lock, Event* interrupt) {
  if (lock.type == LockType::kUnlocked) co_return co_await unlock(std::move(inode), lock);
  Duration pause = kFirstPoll;
  for (;;) {
    const auto locked = co_await try_lock(inode, lock);
    if (locked || locked.error() != EAGAIN || interrupt == nullptr) co_return locked;
    // As in Linux, a conversion of flock(2) lets go first. Else two sharers would wait for ever.
    if (lock.whole) CO_TRY_VOID(co_await unlock(inode, {.owner = lock.owner, .whole = true}));
    // Polls are queries, which cost no log entry.
    for (bool is_taken = true; is_taken; pause = std::min(2 * pause, kPollEveryMax)) {
      const Duration jitter(parts_.env.random().below(static_cast<uint64_t>(pause.count())));
      if (co_await interrupt->wait_for(pause / 2 + jitter)) co_return refuse(EINTR);
      CO_TRY(conflict, co_await test(inode, lock));
      is_taken = conflict.has_value();
    }
  }
}

Task<Outcome<std::optional<FileLock>>> FileLocks::test(InodePointer inode, FileLock lock) {
  while (inode->open->unlocking_releases > 0) co_await inode->open->claim_changed.wait();
  lock.claim = inode->open->claim;
  CO_TRY(found, co_await calls_.inspect(inode, {.lock = lock}));
  if (found.conflict && found.conflict->claim != lock.claim) found.conflict->process = 0;
  co_return found.conflict;
}

}  // namespace dogfs::mount
