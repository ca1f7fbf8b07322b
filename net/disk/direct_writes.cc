#include "net/disk/direct_writes.h"

#include <algorithm>
#include <cerrno>
#include <tuple>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/limits.h"

namespace dogfs::net {

std::expected<size_t, int> DirectWrites::write(uint64_t offset, const Buffer& bytes) {
  const auto address = reinterpret_cast<uintptr_t>(bytes.data());
  if (!active_ || bytes.size() < kBytesMin || (offset | address | bytes.size()) % kAlignment != 0)
    return 0;
  const std::scoped_lock lock(mutex_);
  if (!active_) return 0;
  allocate_ahead(offset, bytes.size());
  for (;;) {
    const ssize_t count =
        pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (count >= 0) return static_cast<size_t>(count);
    if (errno == EINVAL) return 0;  // the file system wants another alignment
    if (errno != EINTR) return std::unexpected(errno);
  }
}

// Without the page cache's delayed allocation, files that grow at the same time would interleave on
// the disk. A failure is harmless: the write allocates by itself.
void DirectWrites::allocate_ahead(uint64_t offset, size_t length) {
  constexpr uint64_t kAheadBytesMax = 4 * limits::kMiB;
  if (offset == 0 || offset + length <= allocated_end_) return;
  const uint64_t ahead = offset < kAheadBytesMax / 3 ? 3 * offset : kAheadBytesMax;
  allocated_end_ = offset + std::max<uint64_t>(length, ahead);
  fallocate(descriptor_, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(offset),
            static_cast<off_t>(allocated_end_ - offset));
}

void DirectWrites::end() {
  if (!active_) return;
  const std::scoped_lock lock(mutex_);
  if (!active_) return;
  fcntl(descriptor_, F_SETFL, fcntl(descriptor_, F_GETFL) & ~O_DIRECT);
  if (struct stat status{}; allocated_end_ > 0 && fstat(descriptor_, &status) == 0)
    std::ignore = ftruncate(descriptor_, status.st_size);
  active_ = false;
}

}  // namespace dogfs::net
