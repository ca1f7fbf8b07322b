// OpenFileLeases: moving the locks of an ended lease to a new lease.

#include <algorithm>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "nodes/mount/locks/open_file_leases.h"

namespace dogfs::mount {

bool OpenFileLeases::can_regain() const {
  return parts_.cluster_version >= metadata::kRegainedLocksVersion;
}

void OpenFileLeases::replace(const InodePointer& inode, InodeId claim) {
  if (!claim || !inode->open || inode->open->claim != claim) return;
  OpenState& state = *inode->open;
  ++parts_.counts.lost_claims;
  if (state.former_claims.empty()) parts_.spawn(regain_claim(inode));
  // Forget the oldest lease. Its locks have moved to a later one, unless every attempt has failed.
  if (state.former_claims.size() == metadata::kFormerClaimsMax)
    state.former_claims.erase(state.former_claims.begin());
  state.former_claims.push_back({inode->file.home, std::exchange(state.claim, {})});
}

Task<MountResult<>> OpenFileLeases::await_replaced(InodePointer inode, Instant deadline) {
  const std::shared_ptr<OpenState> state = inode->open;
  while (state && !state->former_claims.empty())
    if (!co_await state->claim_changed.wait_until(deadline))
      co_return calls_.failure(inode->path(),
                               {Code::kUnavailable, "the cluster has not confirmed its locks yet"});
  co_return MountResult<>();
}

// The former leases end before any lock is released, so that late requests under them are refused.
Task<> OpenFileLeases::regain_claim(InodePointer inode) {
  const std::shared_ptr<OpenState> state = inode->open;
  while (state->is_sending_lock) co_await state->claim_changed.wait();
  for (Backoff backoff = ClusterCalls::kOutageBackoff; !state->former_claims.empty();) {
    const std::vector<metadata::FileHandle> former = state->former_claims;
    if (!co_await try_regain(inode)) {
      co_await parts_.env.sleep(with_jitter(backoff.next(), parts_.env.random()));
      continue;
    }
    for (const metadata::FileHandle claim : former) co_await release(claim);
    for (const metadata::FileHandle claim : former) std::erase(state->former_claims, claim);
  }
  state->claim_changed.notify();
  close_if_idle(inode);
}

Task<bool> OpenFileLeases::try_regain(InodePointer inode) {
  for (const HolderPointer& holder : table_.holders_of(inode->file.file)) {
    if (holder->granted.empty()) continue;
    if (!can_regain()) {
      lose(inode, holder, "the cluster did not hear this mount");
      continue;
    }
    const auto claimed = co_await claim(inode);
    if (!claimed && !claimed.error().is_transient())
      lose(inode, holder,
           parts_.handover.is_evicted
               ? "the mount is evicted"
               : "the cluster did not hear this mount, and the file cannot be claimed again");
    else if (!claimed || !co_await try_regain_for(inode, holder, inode->open->claim))
      co_return false;
  }
  co_return true;
}

Task<bool> OpenFileLeases::try_regain_for(InodePointer inode, HolderPointer holder, InodeId claim) {
  using metadata::Obstacle;
  metadata::RegainLocks request{inode->file, inode->open->former_claims, holder->granted};
  std::ranges::sort(request.locks, {}, &metadata::FileLock::first);
  for (metadata::FileLock& lock : request.locks) lock.claim = claim;
  const auto done = co_await send({}, [&]() -> metadata::Operation { return request; }, true);
  if (!done && (done.error().is_transient() || done.error().is(Obstacle::kLocked))) co_return false;
  if (done && done->obstacle == Obstacle::kClaimLost) {
    replace(inode, claim);
    co_return false;
  }
  if (!done || done->obstacle != Obstacle::kNone) {
    lose(inode, holder,
         done ? "another process took them while the cluster did not hear this mount"
              : "the cluster has refused to restore them");
    co_return true;
  }
  ++parts_.counts.regained_locks;
  holder->record.span.claim = claim;
  table_.save(holder);
  co_return true;
}

void OpenFileLeases::lose(const InodePointer& inode, const HolderPointer& holder,
                          std::string_view cause) {
  ++parts_.counts.lost_locks;
  parts_.env.log().warning(
      "process {} has lost its locks on {}, because {}; the mount refuses changes by user {} until "
      "that file is unlocked or closed",
      holder->record.span.process, metadata::shown(inode->path()), cause, holder->record.users[0]);
  table_.lose(holder);
  on_loss_(*holder);
  // Drop the kernel's cached pages, or reads from them would hide the loss of the lock.
  ++inode->foreign_changes;
  calls_.settle_caches_soon(inode);
}

}  // namespace dogfs::mount
