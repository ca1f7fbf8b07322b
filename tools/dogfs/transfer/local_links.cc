#include "tools/dogfs/transfer/local_links.h"

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "nodes/client/procedures/part_name.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/transfer/local_file.h"

namespace dogfs::tool {

bool is_local_link(const std::string& path) {
  std::error_code error;
  return path != "-" && std::filesystem::is_symlink(path, error);
}

Result<TreeEntry> read_local_link(const std::string& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0) return fail_errno(errno, path);
  std::error_code error;
  const std::string target = std::filesystem::read_symlink(path, error);
  if (error) return fail_errno(error.value(), path);
  return TreeEntry{.bytes = target.size(),
                   .attributes = {.modified = to_wall_time(status.st_mtim)},
                   .type = metadata::FileType::kSymlink,
                   .target = target};
}

Result<void> make_local_link(const std::string& path, const std::string& target,
                             const PreservedAttributes& attributes) {
  // mkostemp() generates an unused name.
  std::string temporary = std::filesystem::path(path).parent_path() / procedures::kTemporaryPrefix;
  temporary.append(procedures::kTemporaryLetters, 'X');
  const int fd = ::mkostemp(temporary.data(), O_CLOEXEC);
  if (fd < 0) return fail_errno(errno, path);
  ::close(fd);
  ::unlink(temporary.c_str());
  if (::symlink(target.c_str(), temporary.c_str()) != 0) return fail_errno(errno, path);
  const timespec unchanged{.tv_sec = 0, .tv_nsec = UTIME_OMIT};
  const timespec times[] = {unchanged,
                            attributes.modified ? to_timespec(*attributes.modified) : unchanged};
  if (::utimensat(AT_FDCWD, temporary.c_str(), times, AT_SYMLINK_NOFOLLOW) == 0 &&
      ::rename(temporary.c_str(), path.c_str()) == 0)
    return {};
  const int error = errno;
  ::unlink(temporary.c_str());
  return fail_errno(error, path);
}

void FetchedLinks::add(const std::string& path) {
  struct stat status{};
  if (::lstat(path.c_str(), &status) == 0) inodes_.emplace(status.st_dev, status.st_ino);
}

Result<void> FetchedLinks::check_not_among(const std::string& path) const {
  struct stat status{};
  if (inodes_.empty() || ::lstat(path.c_str(), &status) != 0 || !S_ISLNK(status.st_mode) ||
      !inodes_.contains({status.st_dev, status.st_ino}))
    return {};
  return fail(Code::kExists,
              "{} is a link that this command has just made; nothing is written through it", path);
}

}  // namespace dogfs::tool
