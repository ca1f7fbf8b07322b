#include "tools/dogfs/transfer/writable_directories.h"

#include <tuple>

#include <sys/stat.h>
#include <unistd.h>

namespace dogfs::tool {

bool is_read_only(const CarriedAttributes& attributes) {
  return attributes.mode && (*attributes.mode & S_IWUSR) == 0;
}

void WritableDirectories::add(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 || !S_ISDIR(status.st_mode)) return;
  if (status.st_uid != ::geteuid() || (status.st_mode & S_IWUSR) != 0) return;
  const mode_t mode = status.st_mode & 07777;
  if (::chmod(path.c_str(), mode | S_IWUSR) == 0)
    changed_.push_back({.path = path, .inode = status.st_ino, .mode = mode});
}

void WritableDirectories::restore() {
  for (const Changed& directory : changed_) {
    struct stat status{};
    if (::stat(directory.path.c_str(), &status) == 0 && S_ISDIR(status.st_mode) &&
        status.st_ino == directory.inode)
      std::ignore = ::chmod(directory.path.c_str(), directory.mode);
  }
  changed_.clear();
}

}  // namespace dogfs::tool
