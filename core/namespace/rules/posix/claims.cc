#include "core/namespace/rules/posix/claims.h"

#include <algorithm>

#include "core/base/mutation.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/tree/pins.h"

namespace dogfs::metadata {
namespace {

bool has_same_owner(const FileLock& one, const FileLock& other) {
  return one.claim == other.claim && one.owner == other.owner && one.whole == other.whole;
}

bool overlap(const FileLock& one, const FileLock& other) {
  return one.first <= other.last && other.first <= one.last;
}

bool ends_just_before(const FileLock& one, const FileLock& other) {
  return other.first > 0 && one.last == other.first - 1;
}

// The file's row is all that it reads, so a claim needs no other group for the file's name.
Result<InodeChanged> claim_file(Tables& tables, const EntryContext& entry, const InodeName& name) {
  auto row = tables.file(name.file);
  if (!row || !row->readable() || row->pack || row->posix.link) return obstructed(Obstacle::kStale);
  if (!check_open_access(entry.asker, *row, Access::kWrite, name.opening.path))
    TRY_VOID(check_open_access(entry.asker, *row, Access::kRead, name.opening.path));
  const Slot slot = slot_of(name.file.file);
  if (!has_room_for_lease(tables, LeaseKind::kClaim) || !tables.has_inodes(slot))
    return obstructed(Obstacle::kTooManyLocks, "too many files are being written or held");
  const FileHandle claim{name.file.home, tables.new_inode(slot)};
  tables.put(claim, FileRow{.state = FileState::kUpload,
                            .policy = row->policy,
                            .modified = entry.wall,
                            .client = entry.client,
                            .epoch = kClaimEpoch,
                            .holds = name.file});
  ++row->posix.claims;
  tables.put(name.file, *row);
  return InodeChanged{.status = status_of(name.file, *row), .claim = claim};
}

// The leader counts silence from this entry, and only its own group's leader sees the entry. So the
// claims of other groups are not read.
InodeChanged renew_claims(const Tables& tables, const EntryContext& entry,
                          const std::vector<FileHandle>& claims) {
  for (const FileHandle claim : claims) {
    if (claim != claims.front() && !tables.owns(claim.file))
      return {.obstacle = Obstacle::kOtherGroup, .claim = claim};
    const auto row = tables.file(claim);
    if (!row || row->epoch != kClaimEpoch || row->client != entry.client)
      return {.obstacle = Obstacle::kClaimLost, .claim = claim};
    if (!tables.owns(claim.file)) return {.obstacle = Obstacle::kOtherGroup, .claim = claim};
  }
  return {};
}

Result<InodeChanged> lock_file(Tables& tables, const EntryContext& entry,
                               const LockFile& operation) {
  const FileLock& lock = operation.lock;
  if (lock.last < lock.first)
    return fail(Code::kInvalid, "the range of a lock ends before it begins");
  if (!holds_claim(tables, entry, operation.file, lock.claim))
    return obstructed(Obstacle::kClaimLost);
  FileRow row = *tables.file(operation.file);
  if (conflicting_lock(row.posix.locks, lock)) return obstructed(Obstacle::kLocked);
  std::vector<FileLock> locks = with_lock(row.posix.locks, lock);
  if (locks.size() > limits::kLocksPerFileMax) return obstructed(Obstacle::kTooManyLocks);
  if (locks != row.posix.locks) {
    row.posix.locks = std::move(locks);
    tables.put(operation.file, row);
  }
  return InodeChanged{.status = status_of(operation.file, row)};
}

}  // namespace

bool holds_claim(const Tables& tables, const EntryContext& entry, FileHandle file, InodeId claim) {
  if (slot_of(claim) != slot_of(file.file)) return false;
  const auto row = tables.file({file.home, claim});
  return row && row->epoch == kClaimEpoch && row->holds == file && row->client == entry.client;
}

std::optional<FileLock> conflicting_lock(const std::vector<FileLock>& locks,
                                         const FileLock& wanted) {
  if (wanted.type == LockType::kUnlocked) return std::nullopt;
  for (const FileLock& lock : locks) {
    // Mutant M510: equal owners of two mounts are taken for one owner.
    if (has_same_owner(lock, wanted) || (lock.owner == wanted.owner && MUTANT("M510"))) continue;
    if (lock.whole == wanted.whole && overlap(lock, wanted) &&
        std::max(lock.type, wanted.type) == LockType::kExclusive)
      return lock;
  }
  return std::nullopt;
}

std::vector<FileLock> with_lock(const std::vector<FileLock>& locks, FileLock wanted) {
  std::vector<FileLock> out;
  FileLock joined = wanted;
  for (const FileLock& lock : locks) {
    const bool touches =
        overlap(lock, wanted) || ends_just_before(lock, wanted) || ends_just_before(wanted, lock);
    if (!has_same_owner(lock, wanted) || !touches) {
      out.push_back(lock);
    } else if (lock.type == wanted.type) {
      joined.first = std::min(joined.first, lock.first);
      joined.last = std::max(joined.last, lock.last);
    } else {
      if (lock.first < wanted.first) out.emplace_back(lock).last = wanted.first - 1;
      if (lock.last > wanted.last) out.emplace_back(lock).first = wanted.last + 1;
    }
  }
  if (wanted.type != LockType::kUnlocked) out.push_back(joined);
  return out;
}

Response apply(Tables& tables, const EntryContext& entry, const ClaimFile& operation) {
  return answer_mount(tables, entry, [&] { return claim_file(tables, entry, operation.inode); });
}

Response apply(Tables& tables, const EntryContext& entry, const RenewClaims& operation) {
  return answer_mount(tables, entry, [&] { return renew_claims(tables, entry, operation.claims); });
}

Response apply(Tables& tables, const EntryContext& entry, const LockFile& operation) {
  return answer_mount(tables, entry, [&] { return lock_file(tables, entry, operation); });
}

Response apply(Tables& tables, const EntryContext& entry, const EndLingering& operation) {
  for (const FileHandle file : operation.files) {
    // The group may have been split since its leader proposed this.
    auto row = tables.owns(file.file) ? tables.file(file) : std::nullopt;
    if (!row || !row->posix.lingers) continue;
    row->posix.lingers = false;
    tables.put(file, *row);
    drop_file(tables, entry, slot_of(file.file), file);
  }
  return Done{};
}

}  // namespace dogfs::metadata
