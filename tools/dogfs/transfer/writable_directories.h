#pragma once
// Temporarily makes read-only local directories writable, so that a repeated download can update
// them. Used by one command on one thread. If the command is killed, they stay writable.

#include <string>
#include <vector>

#include <sys/types.h>

#include "core/base/error.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs::tool {

// Local directories that their owner may write to while this exists. Then they get their modes
// back, unless they were removed or replaced.
class WritableDirectories {
 public:
  WritableDirectories() = default;
  ~WritableDirectories() { restore(); }
  WritableDirectories(const WritableDirectories&) = delete;
  WritableDirectories& operator=(const WritableDirectories&) = delete;

  // Makes the read-only directories of `tree` writable, and `top` too if its source is read-only;
  // otherwise the user protected `top` on purpose. Skips paths that are missing, not directories or
  // another user's, since the later write reports the error.
  void unlock(const std::string& top, const PreservedAttributes& original, const Tree& tree);
  void restore();

 private:
  void add(const std::string& path);

  struct Changed {
    std::string path;
    ino_t inode;
    mode_t mode;
  };
  std::vector<Changed> changed_;
};

// For a dry run: predicts the permission error, if any, of creating or removing `path` below `top`
// after unlock(). Changes nothing.
Result<void> check_writable_place(const std::string& top, const PreservedAttributes& original,
                                  const std::string& path);

}  // namespace dogfs::tool
