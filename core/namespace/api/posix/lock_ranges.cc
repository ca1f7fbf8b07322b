#include "core/namespace/api/posix/lock_ranges.h"

#include <algorithm>

namespace dogfs::metadata {
namespace {

bool share_bytes(const FileLock& one, const FileLock& other) {
  return one.first <= other.last && other.first <= one.last;
}

bool ends_just_before(const FileLock& one, const FileLock& other) {
  return other.first > 0 && one.last == other.first - 1;
}

}  // namespace

bool has_same_owner(const FileLock& one, const FileLock& other) {
  return one.claim == other.claim && one.owner == other.owner && one.whole == other.whole;
}

bool locks_conflict(const FileLock& held, const FileLock& wanted) {
  if (wanted.type == LockType::kUnlocked || has_same_owner(held, wanted)) return false;
  return held.whole == wanted.whole && share_bytes(held, wanted) &&
         std::max(held.type, wanted.type) == LockType::kExclusive;
}

std::optional<FileLock> conflicting_lock(const std::vector<FileLock>& locks,
                                         const FileLock& wanted) {
  for (const FileLock& lock : locks)
    if (locks_conflict(lock, wanted)) return lock;
  return std::nullopt;
}

std::vector<FileLock> with_lock(const std::vector<FileLock>& locks, FileLock wanted) {
  std::vector<FileLock> out;
  FileLock joined = wanted;
  for (const FileLock& lock : locks) {
    const bool touches = share_bytes(lock, wanted) || ends_just_before(lock, wanted) ||
                         ends_just_before(wanted, lock);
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

bool locks_cover(const std::vector<FileLock>& held, const FileLock& wanted) {
  uint64_t next = wanted.first;
  for (const FileLock& lock : held) {
    if (lock.first > next) break;
    if (lock.last < next || lock.type < wanted.type) continue;
    if (lock.last >= wanted.last) return true;
    next = lock.last + 1;
  }
  return false;
}

}  // namespace dogfs::metadata
