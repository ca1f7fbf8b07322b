#pragma once
// The local copy of a read-only directory is read-only, too, and a later copy has to write there.
// Owned by one command, on its thread. If that is killed, the directories stay writable.

#include <string>
#include <vector>

#include <sys/types.h>

#include "tools/dogfs/transfer/tree.h"

namespace dogfs::tool {

// Whether the owner of what has these attributes may not write to it.
bool is_read_only(const CarriedAttributes& attributes);

// Local directories that their owner may write to while this exists. Then they get their modes
// back, unless they were removed or replaced.
class WritableDirectories {
 public:
  WritableDirectories() = default;
  ~WritableDirectories() { restore(); }
  WritableDirectories(const WritableDirectories&) = delete;
  WritableDirectories& operator=(const WritableDirectories&) = delete;

  // What is missing, no directory or another user's is left alone: writing there says what is
  // wrong.
  void add(const std::string& path);
  void restore();

 private:
  struct Changed {
    std::string path;
    ino_t inode;
    mode_t mode;
  };
  std::vector<Changed> changed_;
};

}  // namespace dogfs::tool
