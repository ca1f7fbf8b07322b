#include "tools/dogfs/transfer/writable_directories.h"

#include <cerrno>
#include <filesystem>
#include <tuple>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/dogfs/cli/system_error.h"

namespace dogfs::tool {
namespace {

bool is_read_only(const PreservedAttributes& attributes) {
  return attributes.mode && (*attributes.mode & S_IWUSR) == 0;
}

bool can_be_unlocked(const struct stat& status) {
  return S_ISDIR(status.st_mode) && status.st_uid == ::geteuid() && (status.st_mode & S_IWUSR) == 0;
}

}  // namespace

Result<void> check_writable_place(const std::string& top, const PreservedAttributes& original,
                                  const std::string& path) {
  namespace fs = std::filesystem;
  // Find the nearest existing ancestor, in which the missing directories would be created.
  fs::path below = fs::path(path).parent_path();
  std::error_code error;
  while (!below.empty() && !fs::is_directory(top / below, error)) below = below.parent_path();
  fs::path directory = fs::absolute(top / below, error);
  const bool unlocked = !below.empty() || (is_read_only(original) && fs::exists(top, error));
  while (directory.has_relative_path() && !fs::exists(directory, error))
    directory = directory.parent_path();
  struct stat status{};
  if (unlocked && ::stat(directory.c_str(), &status) == 0 && can_be_unlocked(status)) return {};
  if (::faccessat(AT_FDCWD, directory.c_str(), W_OK | X_OK, AT_EACCESS) == 0) return {};
  const int failure = errno;
  return fail_errno(failure, (fs::path(top) / path).string());
}

void WritableDirectories::unlock(const std::string& top, const PreservedAttributes& original,
                                 const Tree& tree) {
  if (is_read_only(original)) add(top);
  for (const TreeEntry& entry : tree)
    if (entry.directory && is_read_only(entry.attributes))
      add(std::filesystem::path(top) / entry.path);
}

void WritableDirectories::add(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 || !can_be_unlocked(status)) return;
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
