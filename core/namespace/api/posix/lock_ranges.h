#pragma once
// The arithmetic of a file's locks, which the state machine and the mounts share.
// A range includes its last byte. Pure.

#include <optional>
#include <vector>

#include "core/namespace/api/posix/inode_status.h"

namespace dogfs::metadata {

bool has_same_owner(const FileLock& one, const FileLock& other);
// Whether `held` belongs to another owner, and conflicts with `wanted`.
bool locks_conflict(const FileLock& held, const FileLock& wanted);
// Returns the first lock that conflicts with `wanted`.
std::optional<FileLock> conflicting_lock(const std::vector<FileLock>& locks,
                                         const FileLock& wanted);
// As fcntl(2): the owner's locks in that range are replaced, and neighbours of one type are joined.
std::vector<FileLock> with_lock(const std::vector<FileLock>& locks, FileLock wanted);
// Whether each byte of `wanted` has a lock of at least its type. `held` is sorted by first byte.
bool locks_cover(const std::vector<FileLock>& held, const FileLock& wanted);

}  // namespace dogfs::metadata
