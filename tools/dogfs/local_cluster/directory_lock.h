#pragma once
// DirectoryLock: an exclusive lock on a directory. A program that starts servers locks their
// cluster's directory. (A server's data directory is locked by net.) The kernel releases the lock
// when the process ends, however that happens.

#include <filesystem>

#include "core/base/error.h"

namespace dogfs::tool {

class DirectoryLock {
 public:
  // kUnavailable when another process holds it; kNotFound, kDenied, kIo.
  static Result<DirectoryLock> take(const std::filesystem::path& directory);
  DirectoryLock(DirectoryLock&& other) noexcept;
  DirectoryLock& operator=(DirectoryLock&&) = delete;
  ~DirectoryLock();

 private:
  explicit DirectoryLock(int fd) : fd_(fd) {}

  int fd_;  // -1 after a move
};

}  // namespace dogfs::tool
