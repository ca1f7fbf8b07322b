#pragma once
// Symbolic links on this machine: reading a link, making a link, and knowing the links that a
// command has made. No function here follows a link. They block on the local disk.

#include <set>
#include <string>
#include <utility>

#include <sys/types.h>

#include "core/base/error.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs::tool {

bool is_local_link(const std::string& path);
// Reads a symbolic link into a TreeEntry, whose path is left empty.
Result<TreeEntry> read_local_link(const std::string& path);
// Replaces a file or a link in one step. The name outlasts a power cut after sync_directory().
Result<void> make_local_link(const std::string& path, const std::string& target,
                             const PreservedAttributes& attributes);

// The symbolic links that this command has downloaded. Their targets are untrusted, so the command
// must not write through them, however their paths are spelled.
class FetchedLinks {
 public:
  void add(const std::string& path);
  // Fails with kExists if the path names a link that this command has fetched.
  Result<void> check_not_among(const std::string& path) const;

 private:
  std::set<std::pair<dev_t, ino_t>> inodes_;
};

}  // namespace dogfs::tool
