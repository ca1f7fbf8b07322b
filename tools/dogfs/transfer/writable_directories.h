#pragma once
// The local copy of a read-only directory is read-only, too, and a later copy has to write there.
// Owned by one command, on its thread. If that is killed, the directories stay writable.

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

  // Unlocks `top` if its original is read-only, and below it the directories that are read-only in
  // `tree`. If the original of `top` is writable, the user has protected `top`, and it stays so. A
  // path that is missing, no directory or another user's is left alone: writing there says why.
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

// For a dry run: the error of making or removing `path` below `top`, after unlock() with the local
// tree. Changes nothing.
Result<void> check_writable_place(const std::string& top, const PreservedAttributes& original,
                                  const std::string& path);

}  // namespace dogfs::tool
