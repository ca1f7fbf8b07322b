#pragma once
// RootDirectory: everything below one directory of the machine, with calls that block. Paths are
// relative and never leave it: no empty part, no "." or "..", and the last part is not followed if
// it is a symbolic link. Shared by the disk of a process and its jobs; any thread.

#include <memory>
#include <string>
#include <vector>

#include "core/env/disk.h"
#include "net/disk/open_file.h"

namespace dogfs::net {

class RootDirectory {
 public:
  // Makes the directory, durably, if it is missing (its parent must exist), and locks it:
  // kUnavailable while another process uses it. With an empty path every later call fails: a
  // process without a disk.
  static Result<std::shared_ptr<RootDirectory>> open(std::string path);
  // Returns `known` if the path still leads to that directory, or else opens the directory that is
  // there now. Never creates a directory.
  static Result<std::shared_ptr<RootDirectory>> reopen(std::shared_ptr<RootDirectory> known,
                                                       std::string path);

  // Releases the directory's lock, for a Process that is killed while the program keeps running.
  void unlock();
  // Whether the disk is local, so that reads of cached data never block.
  bool is_local() const { return is_local_; }

  // Opens a file for reading if the kernel can resolve its path from cache; otherwise, or on
  // failure, returns null. The other calls are as in core/env/disk.h.
  std::shared_ptr<OpenFile> open_cached(const std::string& path) const;
  Result<std::shared_ptr<OpenFile>> open_file(std::string path, OpenMode mode) const;
  Result<void> rename(std::string from, std::string to) const;
  Result<void> remove(std::string path) const;
  Result<std::vector<DirectoryEntry>> list(std::string directory) const;
  Result<void> make_directory(std::string path) const;
  Result<void> sync_directory(std::string directory) const;
  Result<Space> space() const;

 private:
  explicit RootDirectory(std::shared_ptr<OpenFile> root);
  Result<void> check_root() const;
  Result<void> check_path(std::string_view path) const;
  Result<std::shared_ptr<OpenFile>> open_directory(std::string directory) const;
  std::string full(std::string_view path) const;

  std::shared_ptr<OpenFile> root_;  // null for a process without a data directory
  bool is_local_ = true;
};

}  // namespace dogfs::net
