#include "nodes/mount/locks/file_locks.h"

#include <algorithm>
#include <set>
#include <vector>

#include "core/base/backoff.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/posix/lock_ranges.h"
#include "nodes/mount/errors.h"

namespace dogfs::mount {
namespace {

using metadata::FileLock;
using metadata::LockType;

constexpr Backoff kLockPolls{2ms, 100ms};
constexpr uint64_t kLockFileBytesMax = 1024;  // the largest lock file: a process id and a host name

}  // namespace

// Waits until the file has a lease with all its locks, and no other lock change is in flight.
Task<MountResult<>> FileLocks::await_turn(InodePointer inode, Instant deadline) {
  for (OpenState& state = *inode->open;;) {
    if (state.is_sending_lock || !state.former_claims.empty()) {
      if (!co_await state.claim_changed.wait_until(deadline)) co_return refuse(Code::kUnavailable);
    } else if (!state.claim) {
      CO_TRY_VOID(co_await claims_.claim(inode));
    } else {
      co_return MountResult<>();
    }
  }
}

void FileLocks::take_answer(const Request& request, metadata::InodeChanged answer,
                            RequestTime asked) {
  Inode& inode = *request.inode;
  request.holder->granted = metadata::with_lock(request.holder->granted, request.lock);
  // An older cluster counts no lock changes, so every lock seems to come from another mount.
  if (std::exchange(inode.lock_changes, answer.copied) + 1 != answer.copied)
    ++inode.foreign_lock_uses;
  // A file's very first lock has no earlier holder, unless the file replaces a locked file. That
  // may be so for a lock file, which each holder makes anew, and for a file that another mount
  // wrote.
  if (answer.copied == 1 && inode.own_change > 0 && answer.status.length > kLockFileBytesMax)
    inode.settled_lock_uses = inode.lock_uses();
  if (answer.copied > 0)
    parts_.cluster_version = std::max(parts_.cluster_version, metadata::kRegainedLocksVersion);
  parts_.inodes.accept(inode, std::move(answer.status), asked);
}

Task<MountResult<>> FileLocks::send(Request request) {
  using metadata::Obstacle;
  const auto& [inode, holder, lock] = request;
  OpenState& state = *inode->open;
  const bool unlocks = lock.type == LockType::kUnlocked;
  for (const Instant limit = unlocks ? parts_.env.now() + kEndlessWait : deadline();
       parts_.env.now() < limit;) {
    CO_TRY_VOID(co_await await_turn(inode, limit));
    if (holder->is_lost || (unlocks && holder->granted.empty()))
      co_return refuse(Obstacle::kClaimLost);
    metadata::LockFile operation{inode->file, lock};
    operation.lock.claim = holder->record.span.claim = state.claim;
    table_.save(holder);
    const RequestTime asked = parts_.inodes.now();
    state.is_sending_lock = true;
    auto done =
        co_await claims_.send({}, [&]() -> metadata::Operation { return operation; }, unlocks);
    state.is_sending_lock = false;
    state.claim_changed.notify();
    if (done && done->obstacle == Obstacle::kNone) {
      take_answer(request, *std::move(done), asked);
      co_return MountResult<>();
    }
    // A failed unlock still takes effect: the lease is replaced by one without that lock.
    const bool must_end = unlocks && !done && !done.error().is(Obstacle::kTooManyLocks);
    if (must_end) holder->granted = metadata::with_lock(holder->granted, lock);
    if (done || must_end || done.error().is(Code::kUnknown))
      claims_.replace(inode, operation.lock.claim);
    if (!done) co_return refuse(done.error());
  }
  co_return refuse(Code::kUnavailable);
}

// Commits the writes that a lock guards, also in other files. Those can still be pending if their
// fsync(2) has timed out, or their writer was killed.
Task<MountResult<>> FileLocks::commit_guarded_changes(Request request) {
  const LockHolder& holder = *request.holder;
  const auto is_guarded = [&](const BatchPointer& batch) {
    return (batch->is_drained || batch->is_awaited) && holder.is_of(batch->users) &&
           batch->begun + parts_.options.commit_after >= holder.since;
  };
  std::vector<InodePointer> files{request.inode};
  if (!holder.granted.empty() && request.lock.type != LockType::kExclusive)
    for (const auto& [id, inode] : claims_.open_files())
      if (std::ranges::any_of(inode->open->batches, is_guarded)) files.push_back(inode);
  for (const InodePointer& inode : files) CO_TRY_VOID(co_await writes_.drain(inode));
  co_return MountResult<>();
}

std::shared_ptr<FileLocks::Unlock> FileLocks::begin_unlock(const Request& request) {
  const auto unlock = std::make_shared<Unlock>(parts_.env);
  if (request.holder->is_lost) unlock->outcome = refuse(metadata::Obstacle::kClaimLost);
  table_.record_lock_as_held(request.holder, request.lock);
  if (request.holder->granted.empty()) {
    unlock->ended.set();
    return unlock;
  }
  ++request.holder->requests;
  parts_.spawn(run_unlock(
      request, unlock, std::exchange(request.inode->open->last_unlock, {unlock, &unlock->ended})));
  return unlock;
}

Task<> FileLocks::run_unlock(Request request, std::shared_ptr<Unlock> unlock,
                             std::shared_ptr<Event> before) {
  const auto& [inode, holder, lock] = request;
  const uint64_t losses = table_.losses(holder->users());
  if (before) co_await before->wait();
  for (bool is_committed = false; !is_committed;)
    is_committed = (co_await commit_guarded_changes(request)).has_value();
  if (!holder->granted.empty())
    unlock->outcome = co_await send(request);
  else if (table_.losses(holder->users()) != losses)
    unlock->outcome = refuse(metadata::Obstacle::kClaimLost);
  --holder->requests;
  table_.record_lock_as_held(holder, lock);  // another thread's lock may have come between
  unlock->ended.set();
  if (inode->open->last_unlock.get() == &unlock->ended) inode->open->last_unlock = nullptr;
  claims_.close_if_idle(inode);
}

Task<MountResult<>> FileLocks::unlock(Request request) {
  const std::shared_ptr<Unlock> unlock = begin_unlock(request);
  if (!co_await unlock->ended.wait_until(deadline())) co_return refuse(Code::kUnavailable);
  co_return unlock->outcome;
}

Task<MountResult<>> FileLocks::await_unlocks(InodePointer inode) {
  const std::shared_ptr<Event> last = inode->open->last_unlock;
  if (last && !co_await last->wait_until(deadline())) co_return refuse(Code::kUnavailable);
  co_return MountResult<>();
}

Task<MountResult<>> FileLocks::try_lock(Request request) {
  const auto& [inode, holder, lock] = request;
  CO_TRY_VOID(co_await await_unlocks(inode));
  CO_TRY_VOID(co_await commit_guarded_changes(request));
  if (holder->granted.empty()) holder->since = parts_.env.now();
  CO_TRY_VOID(co_await send(request));
  const std::vector<FileLock> before = holder->believed;
  table_.record_lock_as_held(holder, lock);
  if (const uint64_t uses = inode->lock_uses(); uses > inode->settled_lock_uses) {
    co_await barrier_.pass(inode);
    inode->settled_lock_uses = std::max(inode->settled_lock_uses, uses);
  }
  // Only a chunk server knows the end of native appends. A commit in flight may have made the
  // change of another mount look like this mount's own.
  if ((inode->status->appending && !co_await calls_.inspect(inode)) ||
      (inode->open->is_committing && !co_await writes_.drain(inode))) {
    parts_.inodes.outdate(*inode);
    ++inode->foreign_changes;
  }
  co_await calls_.settle_caches(inode);
  if (!holder->is_lost) co_return MountResult<>();
  if (!holder->believed.empty()) holder->believed = before;
  co_return refuse(metadata::Obstacle::kClaimLost);
}

// As in Linux, deadlock detection covers only fcntl(2) locks, since no process owns a flock(2).
bool FileLocks::would_deadlock(const Request& request) const {
  std::set<uint64_t> blockers;
  for (std::vector<const Request*> waits{&request}; !waits.empty();) {
    const Request& wait = *waits.back();
    waits.pop_back();
    if (wait.lock.whole) continue;
    for (const HolderPointer& holder : table_.holders_of(wait.inode->file.file)) {
      const uint64_t owner = holder->record.span.owner;
      if (holder->is_lost || !metadata::conflicting_lock(holder->believed, wait.lock) ||
          !blockers.insert(owner).second)
        continue;
      for (auto [next, end] = waiting_.equal_range(owner); next != end; ++next)
        waits.push_back(&next->second);
    }
  }
  return blockers.contains(request.lock.owner);
}

// Waits for a lock by polling with queries, which cost no log entry.
Task<MountResult<>> FileLocks::await_lock(Request request, Event* interrupt) {
  const auto& [inode, holder, lock] = request;
  // As in Linux, upgrading a flock(2) releases it first. Otherwise two sharers would deadlock.
  if (lock.whole)
    CO_TRY_VOID(co_await unlock({inode, holder, {.owner = lock.owner, .whole = true}}));
  for (Backoff polls = kLockPolls;;) {
    if (holder->is_lost) co_return refuse(metadata::Obstacle::kClaimLost);
    if (would_deadlock(request)) co_return refuse(EDEADLK);
    if (co_await interrupt->wait_for(with_jitter(polls.next(), parts_.env.random())))
      co_return refuse(EINTR);
    CO_TRY(conflict, co_await test(inode, lock));
    if (conflict) continue;
    const auto locked = co_await try_lock(request);
    if (locked || !locked.error().is(metadata::Obstacle::kLocked)) co_return locked;
  }
}

Task<MountResult<>> FileLocks::acquire(Request request, Event* interrupt) {
  ++request.holder->requests;
  auto locked = co_await try_lock(request);
  if (!locked && locked.error().is(metadata::Obstacle::kLocked) && interrupt != nullptr) {
    const auto waiter = waiting_.emplace(request.lock.owner, request);
    locked = co_await await_lock(request, interrupt);
    waiting_.erase(waiter);
  }
  --request.holder->requests;
  table_.save(request.holder);
  co_return locked;
}

Task<MountResult<std::optional<FileLock>>> FileLocks::test(InodePointer inode, FileLock lock) {
  CO_TRY_VOID(co_await await_unlocks(inode));
  CO_TRY_VOID(co_await claims_.await_replaced(inode, deadline()));
  lock.claim = inode->open->claim;
  if (const HolderPointer own = table_.find(inode->file.file, lock);
      own && !own->is_lost && own->requests == 0 && !claims_.is_overdue(*inode->open) &&
      metadata::locks_cover(own->granted, lock))
    co_return std::nullopt;
  CO_TRY(found, co_await calls_.inspect(inode, {.lock = lock}));
  if (found.conflict && found.conflict->claim != lock.claim) found.conflict->process = 0;
  co_return found.conflict;
}

}  // namespace dogfs::mount
