#include "core/namespace/rules/posix/claims.h"

#include <algorithm>
#include <iterator>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/objects/unfinished_versions.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/posix/removed_files.h"
#include "core/namespace/rules/tree/pins.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {
namespace {

bool keeps_lapsed_locks(const Tables& tables) {
  return tables.settings().settings.cluster_version >= kRegainedLocksVersion;
}

// Reads only the row of a named file, so its lease never needs the group of its name.
Result<InodeChanged> claim_file(Tables& tables, const EntryContext& entry, const InodeName& name) {
  auto row = tables.file(name.file);
  if (!row || !row->readable() || row->pack || row->posix.link)
    return refusal_reply(Obstacle::kStale);
  if (!check_open_access(entry.asker, *row, Access::kWrite, name.opening.path))
    TRY_VOID(check_open_access(entry.asker, *row, Access::kRead, name.opening.path));
  const Slot slot = slot_of(name.file.file);
  if (!can_add_lease(tables, LeaseKind::kClaim) || !tables.local().groups().has_inodes(slot))
    return refusal_reply(Obstacle::kTooManyLocks, "too many files are being written or held");
  const FileHandle claim{name.file.home, allocate_inode(tables, slot)};
  tables.put(claim, FileRow{.state = FileState::kUpload,
                            .policy = row->policy,
                            .modified = entry.wall,
                            .client = entry.client,
                            .epoch = kClaimEpoch,
                            .holds = name.file,
                            .posix = {.claimed_path =
                                          keeps_lapsed_locks(tables) ? name.opening.path : ""}});
  ++row->posix.claims;
  const auto& place = row->posix.place;
  if (row->state != FileState::kPublished ||
      (place && place->removed && !is_hidden_name(place->name)))
    charge_removed_file(tables, name.opening.path, *row);
  tables.put(name.file, *row);
  return InodeChanged{.status = status_of(name.file, *row), .claim = claim};
}

// The leader restarts the lease timers at this entry, and only its own group's leader sees the
// entry. So the leases of other groups are not read.
InodeChanged renew_claims(const Tables& tables, const EntryContext& entry,
                          const std::vector<FileHandle>& claims) {
  for (const FileHandle claim : claims) {
    if (claim != claims.front() && !tables.local().owns(claim.file))
      return {.obstacle = Obstacle::kOtherGroup, .claim = claim};
    const auto row = tables.file(claim);
    if (!row || row->epoch != kClaimEpoch || row->client != entry.client)
      return {.obstacle = Obstacle::kClaimLost, .claim = claim};
    if (!tables.local().owns(claim.file))
      return {.obstacle = Obstacle::kOtherGroup, .claim = claim};
  }
  return {};
}

Result<InodeChanged> lock_file(Tables& tables, const EntryContext& entry,
                               const LockFile& operation) {
  const FileLock& lock = operation.lock;
  if (lock.last < lock.first)
    return fail(Code::kInvalid, "the range of a lock ends before it begins");
  if (!holds_claim(tables, entry, operation.file, lock.claim))
    return refusal_reply(Obstacle::kClaimLost);
  FileRow row = *tables.file(operation.file);
  if (conflicting_lock(row.posix.locks, lock)) return refusal_reply(Obstacle::kLocked);
  std::vector<FileLock> locks = with_lock(row.posix.locks, lock);
  if (locks.size() > limits::kLocksPerFileMax) return refusal_reply(Obstacle::kTooManyLocks);
  if (locks != row.posix.locks || keeps_lapsed_locks(tables)) {
    row.posix.locks = std::move(locks);
    if (keeps_lapsed_locks(tables)) ++row.posix.lock_changes;
    std::erase_if(row.posix.lapsed_locks,
                  [&](const FileLock& lapsed) { return locks_conflict(lapsed, lock); });
    tables.put(operation.file, row);
  }
  return InodeChanged{.status = status_of(operation.file, row), .copied = row.posix.lock_changes};
}

bool is_one_owners_list(const std::vector<FileLock>& locks) {
  const auto is_malformed = [](const FileLock& lock) {
    return lock.type == LockType::kUnlocked || lock.last < lock.first;
  };
  const auto is_out_of_order = [](const FileLock& one, const FileLock& next) {
    return !has_same_owner(one, next) || one.last >= next.first;
  };
  return !locks.empty() && std::ranges::none_of(locks, is_malformed) &&
         std::ranges::adjacent_find(locks, is_out_of_order) == locks.end();
}

// Any lease holder may take over a lapsed lock: that range is free, so it could be locked anyway.
Result<InodeChanged> regain_locks(Tables& tables, const EntryContext& entry,
                                  const RegainLocks& operation) {
  if (!is_one_owners_list(operation.locks))
    return fail(Code::kInvalid, "the locks to regain must be ascending ranges of one owner");
  const FileHandle file = operation.file;
  const FileLock& owner = operation.locks.front();
  if (!holds_claim(tables, entry, file, owner.claim)) return refusal_reply(Obstacle::kClaimLost);
  const auto is_owners = [&](const FileLock& lock) {
    return lock.owner == owner.owner && lock.whole == owner.whole &&
           (lock.claim == owner.claim ||
            std::ranges::count(operation.former, lock.claim, &FileHandle::file) > 0);
  };
  FileRow row = *tables.file(file);
  std::vector<FileLock> held;
  std::ranges::copy_if(row.posix.locks, std::back_inserter(held), is_owners);
  for (const FileLock& lock : held)
    if (!holds_claim(tables, entry, file, lock.claim)) return refusal_reply(Obstacle::kLocked);
  std::ranges::copy_if(row.posix.lapsed_locks, std::back_inserter(held), is_owners);
  std::ranges::sort(held, {}, &FileLock::first);
  for (const FileLock& lock : operation.locks)
    if (!locks_cover(held, lock)) return refusal_reply(Obstacle::kChanged);
  std::erase_if(row.posix.locks, is_owners);
  std::erase_if(row.posix.lapsed_locks, is_owners);
  row.posix.locks.insert(row.posix.locks.end(), operation.locks.begin(), operation.locks.end());
  if (row.posix.locks.size() > limits::kLocksPerFileMax)
    return refusal_reply(Obstacle::kTooManyLocks);
  ++row.posix.lock_changes;
  tables.put(file, row);
  return InodeChanged{.status = status_of(file, row)};
}

}  // namespace

bool holds_claim(const Tables& tables, const EntryContext& entry, FileHandle file, InodeId claim) {
  if (slot_of(claim) != slot_of(file.file)) return false;
  const auto row = tables.file({file.home, claim});
  return row && row->epoch == kClaimEpoch && row->holds == file && row->client == entry.client;
}

// An entry without a client is a lease expiry, whose locks are remembered so they can be regained.
void end_locks(const Tables& tables, const EntryContext& entry, InodeId claim, PosixRow& row) {
  const auto is_ending = [claim](const FileLock& lock) { return lock.claim == claim; };
  if (keeps_lapsed_locks(tables) && std::ranges::any_of(row.locks, is_ending)) {
    ++row.lock_changes;
    std::vector<FileLock>& lapsed = row.lapsed_locks;
    if (!entry.client) std::ranges::copy_if(row.locks, std::back_inserter(lapsed), is_ending);
    if (lapsed.size() > limits::kLocksPerFileMax)
      lapsed.erase(lapsed.begin(), lapsed.end() - limits::kLocksPerFileMax);
  }
  std::erase_if(row.locks, is_ending);
}

Response apply(Tables& tables, const EntryContext& entry, const RegainLocks& operation) {
  return run_mount_operation(tables, entry, [&] { return regain_locks(tables, entry, operation); });
}

Response apply(Tables& tables, const EntryContext& entry, const ClaimFile& operation) {
  return run_mount_operation(tables, entry,
                             [&] { return claim_file(tables, entry, operation.inode); });
}

Response apply(Tables& tables, const EntryContext& entry, const RenewClaims& operation) {
  return run_mount_operation(tables, entry,
                             [&] { return renew_claims(tables, entry, operation.claims); });
}

Response apply(Tables& tables, const EntryContext& entry, const LockFile& operation) {
  return run_mount_operation(tables, entry, [&] { return lock_file(tables, entry, operation); });
}

Response apply(Tables& tables, const EntryContext& entry, const EndLingering& operation) {
  for (const FileHandle file : operation.files) {
    finish_if_abandoned(tables, entry, file);
    // The group may have been split since its leader proposed this.
    auto row = tables.local().owns(file.file) ? tables.file(file) : std::nullopt;
    if (!row || !row->posix.lingers) continue;
    row->posix.lingers = false;
    tables.put(file, *row);
    drop_file(tables, entry, slot_of(file.file), file);
  }
  return Done{};
}

}  // namespace dogfs::metadata
