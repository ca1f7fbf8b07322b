#include "nodes/mount/claims.h"

#include "core/base/mutation.h"
#include "core/namespace/api/path.h"
#include "nodes/mount/errors.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::mount {
namespace {

// A claim lasts for six renewals.
constexpr int kRenewalsOverdue = 4;

metadata::FileHandle claim_of(const Inode& inode) { return {inode.file.home, inode.open->claim}; }

}  // namespace

OpenState& Claims::open(const InodePointer& inode) {
  if (!inode->open) {
    inode->open = std::make_shared<OpenState>(parts_.env, parts_.env.random().next() | 1);
    open_.emplace(inode->file.file, inode);
  }
  return *inode->open;
}

void Claims::close_if_idle(const InodePointer& inode) {
  const std::shared_ptr<OpenState> state = inode->open;
  if (!state || state->handles > 0 || !state->batches.empty() || state->last_sealed ||
      state->is_claiming)
    return;
  if (state->claim) parts_.spawn(release(claim_of(*inode)));
  lost_owners_ -= state->lost_owners.size();
  inode->open = nullptr;
  open_.erase(InodeId(inode->file.file));
}

// A claim that is not released expires.
Task<> Claims::release(metadata::FileHandle claim) {
  ++parts_.counts.entries;
  co_await parts_.puts.session.execute(metadata::AbandonUpload{claim, metadata::kClaimEpoch});
}

Task<> Claims::release_all() {
  co_await nursery(parts_.env, [this](Nursery& children) {
    for (const auto& [id, inode] : open_) {
      if (inode->open->claim) children.spawn(release(claim_of(*inode)));
      inode->open->claim = {};
    }
    return children.join();
  });
}

Task<Attempt<>> Claims::claim(InodePointer inode) {
  const std::shared_ptr<OpenState> state = inode->open;
  if (!state) co_return refuse(EBADF);
  while (state->is_claiming) co_await state->claim_changed.wait();
  if (state->claim || inode->open != state) co_return Attempt<>();
  state->is_claiming = true;
  const Instant asked = parts_.env.now();
  // A claim changes no byte, so an outcome that is unknown only leaves a claim that expires.
  const auto made = co_await calls_.change(
      {inode}, [&]() -> metadata::Operation { return metadata::ClaimFile{inode->full_name()}; });
  state->is_claiming = false;
  state->claim_changed.notify();
  state->is_gone = !made && made.error() == ESTALE;
  if (made) {
    state->claim = made->claim.file;
    state->claim_confirmed = asked;
    oldest_confirmation_ = std::min(oldest_confirmation_.value_or(asked), asked);
  }
  close_if_idle(inode);
  if (!made) co_return refuse(made.error());
  co_return Attempt<>();
}

Task<> Claims::claim_quietly(InodePointer inode) { std::ignore = co_await claim(std::move(inode)); }

void Claims::lose(Inode& inode, InodeId claim) {
  if (!inode.open || inode.open->claim != claim) return;
  OpenState& state = *inode.open;
  parts_.spawn(release(claim_of(inode)));
  state.claim = {};
  ++parts_.counts.lost_claims;
  if (state.lock_owners.empty()) return;
  parts_.env.log().warning(
      "the locks on {} are lost, because the cluster did not hear this mount; the mount refuses "
      "changes until their programs have unlocked or closed that file",
      metadata::shown(inode.path()));
  ++state.lost_locks;
  for (const auto& owner : std::exchange(state.lock_owners, {}))
    if (state.lost_owners.insert(owner).second) ++lost_owners_;
  on_loss_();
}

void Claims::give_up(Inode& inode, const metadata::FileLock& request) {
  if (inode.open && releases_all(request))
    lost_owners_ -= inode.open->lost_owners.erase({request.owner, request.whole});
}

Task<Attempt<>> Claims::confirm() {
  if (is_fenced() && !MUTANT("M501")) co_return refuse(EIO);
  const Instant overdue = parts_.env.now() - kRenewalsOverdue * parts_.options.renew_every;
  if (!oldest_confirmation_ || *oldest_confirmation_ > overdue || MUTANT("M501"))
    co_return Attempt<>();
  const auto is_overdue = [overdue](const InodePointer& inode) {
    const OpenState* state = inode->open.get();
    return state != nullptr && state->claim && !state->lock_owners.empty() &&
           state->claim_confirmed <= overdue;
  };
  Held held;
  oldest_confirmation_.reset();
  for (const auto& [id, inode] : open_) {
    if (is_overdue(inode)) held.emplace(claim_of(*inode), inode);
    if (const Instant confirmed = inode->open->claim_confirmed; inode->open->claim)
      oldest_confirmation_ = std::min(oldest_confirmation_.value_or(confirmed), confirmed);
  }

  co_await renew(held);
  // Locks that cannot be confirmed are given up, so that a lost group holds up one change only.
  for (const auto& [claim, inode] : held)
    if (is_overdue(inode)) lose(*inode, claim.file);
  if (is_fenced()) co_return refuse(EIO);
  co_return Attempt<>();
}

// The claims before the one that an answer names are renewed. The rest are sent again.
Task<> Claims::renew(Held held) {
  while (!held.empty()) {
    metadata::RenewClaims renewal;
    for (auto at = held.begin();
         at != held.end() && renewal.claims.size() < limits::kClaimsPerEntry; ++at)
      renewal.claims.push_back(at->first);
    const Instant asked = parts_.env.now();
    const auto done = co_await calls_.change({}, [&]() -> metadata::Operation { return renewal; });
    if (!done) co_return;
    for (const metadata::FileHandle claim : renewal.claims) {
      const bool is_named = claim == done->claim;
      if (is_named && done->obstacle == metadata::Obstacle::kOtherGroup &&
          claim != renewal.claims.front())
        break;
      const InodePointer inode = held.extract(claim).mapped();
      if (is_named && done->obstacle == metadata::Obstacle::kClaimLost) lose(*inode, claim.file);
      if (is_named) break;
      if (inode->open && inode->open->claim == claim.file)
        inode->open->claim_confirmed = std::max(inode->open->claim_confirmed, asked);
    }
  }
}

Task<> Claims::renew_group(GroupId group, Held held) {
  co_await renew(std::move(held));
  renewing_.erase(group);
}

Task<> Claims::run() {
  for (;;) {
    co_await parts_.env.sleep(parts_.options.renew_every);
    const Instant long_ago = parts_.env.now() - parts_.options.renew_every / 2;
    const nodes::Routes& routes = parts_.puts.session.calls().routes();
    std::map<GroupId, Held> by_group;
    for (const auto& [id, inode] : open_) {
      const OpenState& state = *inode->open;
      if (state.claim)
        by_group[routes.group_of(slot_of(id))].emplace(claim_of(*inode), inode);
      else if (state.opened <= long_ago && state.handles > 0 && !state.is_claiming &&
               !state.is_gone)
        parts_.spawn(claim_quietly(inode));
    }
    for (auto& [group, held] : by_group)
      if (renewing_.insert(group).second) parts_.spawn(renew_group(group, std::move(held)));
  }
}

}  // namespace dogfs::mount
