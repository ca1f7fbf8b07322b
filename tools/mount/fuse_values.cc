#include "tools/mount/fuse_values.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <utility>

#include <sys/file.h>

#include "core/base/limits.h"

namespace dogfs::tool {
namespace {

using metadata::FileType;
using metadata::LockType;

constexpr int64_t kNanosecondsPerSecond = 1'000'000'000;
constexpr uint64_t kSectorBytes = 512;
constexpr uint64_t kSpaceUnitBytes = 4096;
// The reported st_blksize. Libraries read this much at once, so more would slow their small reads.
constexpr blksize_t kPreferredBytes = 64 * limits::kKiB;

constexpr std::array<std::pair<FileType, mode_t>, 6> kTypeBits{{
    {FileType::kRegular, S_IFREG},
    {FileType::kSymlink, S_IFLNK},
    {FileType::kFifo, S_IFIFO},
    {FileType::kSocket, S_IFSOCK},
    {FileType::kCharacterDevice, S_IFCHR},
    {FileType::kBlockDevice, S_IFBLK},
}};

mode_t type_bits_of(const mount::Stat& stat) {
  if (stat.is_directory) return S_IFDIR;
  for (const auto& [type, bits] : kTypeBits)
    if (type == stat.type) return bits;
  return S_IFREG;
}

timespec timespec_of(WallTime time) {
  const int64_t rest = time.nanoseconds % kNanosecondsPerSecond;
  if (rest < 0) return {time.seconds() - 1, rest + kNanosecondsPerSecond};
  return {time.seconds(), rest};
}

// Converts a timespec, clamped to the years 1677 to 2262, as other file systems clamp theirs.
WallTime wall_time_of(const timespec& time) {
  constexpr int64_t kSecondsMax = (INT64_MAX / kNanosecondsPerSecond) - 1;
  const int64_t seconds = std::clamp<int64_t>(time.tv_sec, -kSecondsMax, kSecondsMax);
  return {(seconds * kNanosecondsPerSecond) + time.tv_nsec};
}

}  // namespace

double fuse_seconds(Duration duration) { return std::chrono::duration<double>(duration).count(); }

struct stat fuse_stat(const mount::Stat& stat) {
  struct stat out{};
  out.st_ino = stat.inode;
  out.st_mode = type_bits_of(stat) | stat.mode;
  out.st_nlink = stat.links;
  out.st_uid = stat.uid;
  out.st_gid = stat.gid;
  out.st_rdev = stat.device;
  out.st_size = static_cast<off_t>(stat.length);
  out.st_blksize = kPreferredBytes;
  out.st_blocks = static_cast<blkcnt_t>((stat.data_bytes + kSectorBytes - 1) / kSectorBytes);
  out.st_atim = timespec_of(stat.accessed);
  out.st_mtim = timespec_of(stat.modified);
  out.st_ctim = timespec_of(stat.changed);
  return out;
}

// The generation is always 0, because the cluster never reuses an inode id.
fuse_entry_param fuse_entry(const mount::KernelEntry& entry) {
  return {.ino = entry.node,
          .generation = 0,
          .attr = fuse_stat(entry.stat),
          .attr_timeout = fuse_seconds(entry.stat.valid_for),
          .entry_timeout = fuse_seconds(entry.valid_for)};
}

struct statvfs fuse_space(const mount::FileSystemSpace& space) {
  struct statvfs out{};
  out.f_bsize = out.f_frsize = kSpaceUnitBytes;
  out.f_blocks = space.bytes / kSpaceUnitBytes;
  out.f_bfree = out.f_bavail = space.free_bytes / kSpaceUnitBytes;
  out.f_files = space.entries;
  out.f_ffree = out.f_favail = space.free_entries;
  out.f_namemax = limits::kNameBytesMax;
  return out;
}

struct flock fuse_lock(const std::optional<metadata::FileLock>& lock) {
  struct flock out{};
  out.l_type = F_UNLCK;
  if (!lock) return out;
  out.l_type = lock->type == LockType::kShared ? F_RDLCK : F_WRLCK;
  out.l_start = static_cast<off_t>(lock->first);
  if (lock->last < INT64_MAX) out.l_len = static_cast<off_t>(lock->last - lock->first + 1);
  out.l_pid = static_cast<pid_t>(lock->process);
  return out;
}

mount::Caller caller_of(fuse_req_t request) {
  const fuse_ctx& context = *::fuse_req_ctx(request);
  return {context.uid, context.gid, static_cast<uint32_t>(context.pid), context.umask};
}

mount::OpenMode open_mode_of(int flags) {
  const int access = flags & O_ACCMODE;
  const bool writes = access == O_WRONLY || access == O_RDWR;
  return {.reads = access != O_WRONLY,
          .writes = writes,
          .appends = writes && (flags & O_APPEND) != 0,
          .exclusive = (flags & O_EXCL) != 0,
          .truncates = (flags & O_TRUNC) != 0};
}

std::optional<mount::NewInode> new_inode_of(mode_t mode, dev_t device) {
  for (const auto& [type, bits] : kTypeBits)
    if (bits == (mode & S_IFMT))
      return mount::NewInode{.type = type, .mode = mode, .device = device};
  return {};
}

mount::StatChange stat_change_of(const struct stat& values, int to_set, WallTime now) {
  const auto has = [to_set](int bit) { return (to_set & bit) != 0; };
  mount::StatChange out;
  if (has(FUSE_SET_ATTR_MODE)) out.mode = values.st_mode;
  if (has(FUSE_SET_ATTR_UID)) out.uid = values.st_uid;
  if (has(FUSE_SET_ATTR_GID)) out.gid = values.st_gid;
  if (has(FUSE_SET_ATTR_SIZE)) out.length = values.st_size;
  if (has(FUSE_SET_ATTR_ATIME)) out.accessed = wall_time_of(values.st_atim);
  if (has(FUSE_SET_ATTR_MTIME)) out.modified = wall_time_of(values.st_mtim);
  if (has(FUSE_SET_ATTR_ATIME_NOW)) out.accessed = now;
  if (has(FUSE_SET_ATTR_MTIME_NOW)) out.modified = now;
  return out;
}

// The kernel has turned the range into a start and a length that is not negative.
metadata::FileLock range_lock_of(const struct flock& lock, uint64_t owner) {
  metadata::FileLock out{.owner = owner,
                         .first = static_cast<uint64_t>(lock.l_start),
                         .process = static_cast<uint32_t>(lock.l_pid)};
  if (lock.l_len > 0) out.last = out.first + static_cast<uint64_t>(lock.l_len) - 1;
  if (lock.l_type == F_RDLCK) out.type = LockType::kShared;
  if (lock.l_type == F_WRLCK) out.type = LockType::kExclusive;
  return out;
}

metadata::FileLock whole_file_lock_of(int operation, uint64_t owner) {
  metadata::FileLock out{.owner = owner, .whole = true};
  if ((operation & LOCK_SH) != 0) out.type = LockType::kShared;
  if ((operation & LOCK_EX) != 0) out.type = LockType::kExclusive;
  return out;
}

}  // namespace dogfs::tool
