#include "tools/staging/staged_disks.h"

#include <algorithm>
#include <cerrno>

#include <sched.h>
#include <sys/mount.h>
#include <sys/statvfs.h>

#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

constexpr const char* kRoomySize = "size=4g";  // a tmpfs uses memory only for the data written
constexpr int kResizeAttempts = 1000;

}  // namespace

StagedDisks::~StagedDisks() {
  for (const auto& directory : mounted_) (void)::umount2(directory.c_str(), MNT_DETACH);
}

Result<void> StagedDisks::mount(const std::filesystem::path& directory) {
  if (mounted_.empty() && (::unshare(CLONE_NEWNS) != 0 ||
                           ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0))
    return fail_errno(errno, "a mount namespace");
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return fail_errno(error.value(), directory.string());
  if (::mount("dogfs", directory.c_str(), "tmpfs", 0, kRoomySize) != 0)
    return fail_errno(errno, "a tmpfs at " + directory.string());
  mounted_.push_back(directory);
  return {};
}

// Shrinks the tmpfs to its used size, or restores it. Retries, since a concurrent write makes the
// size too small. The minimum is one block, because 0 means unlimited.
Result<void> StagedDisks::set_full(const std::filesystem::path& directory, bool full) {
  for (int attempt = 1;; ++attempt) {
    struct statvfs space{};
    if (::statvfs(directory.c_str(), &space) != 0) return fail_errno(errno, directory.string());
    const uint64_t used = std::max<uint64_t>(1, space.f_blocks - space.f_bfree);
    const std::string size = full ? fmt::format("nr_blocks={}", used) : kRoomySize;
    if (::mount(nullptr, directory.c_str(), nullptr, MS_REMOUNT, size.c_str()) == 0) return {};
    if (errno != EINVAL || attempt == kResizeAttempts)
      return fail_errno(errno, "resizing the tmpfs at " + directory.string());
  }
}

}  // namespace dogfs::tool
