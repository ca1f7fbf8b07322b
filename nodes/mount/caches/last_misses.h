#pragma once
// LastMisses: the name that each thread has just found missing. It spares the second lookup of a
// program that looks for a name and then creates it (README.md). Owned by the FileSystem; one
// thread.

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "nodes/mount/cluster_calls.h"

namespace dogfs::mount {

class LastMisses {
 public:
  explicit LastMisses(MountParts& parts) : parts_(parts) {}

  void note(uint32_t thread, const InodePointer& directory, std::string name, Asked asked);
  // For each lookup. True: answer ENOENT, and let the log entry of the creation decide.
  bool precedes_creation(uint32_t thread, const Inode& directory, const std::string& name);

 private:
  struct Miss {
    std::weak_ptr<Inode> directory;
    std::string name;
    Asked asked;
  };

  MountParts& parts_;
  std::map<uint32_t, Miss> misses_;
};

}  // namespace dogfs::mount
