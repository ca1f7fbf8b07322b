#pragma once
// WrittenFiles: the bytes of the small files that a mount has just written as a whole. The kernel
// drops their pages with the new modification time, and programs such as git and compilers read
// them back at once. Beyond its share of the memory it drops the oldest files. Owned by the
// FileSystem; one thread.

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>

#include "core/base/buffer.h"
#include "nodes/mount/open_state.h"

namespace dogfs::mount {

class WrittenFiles {
 public:
  explicit WrittenFiles(size_t memory_bytes);

  // The batch was the file's last change, and has given it this status.
  void note_commit(const WriteBatch& batch, const metadata::InodeStatus& status);
  // The bytes of the file in exactly this state, or null.
  const Buffer* find(const metadata::InodeStatus& status) const;
  void clear();

 private:
  struct File {
    metadata::FileVersion version;
    Buffer bytes;
  };

  void drop(InodeId file);

  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::list<File> oldest_first_;
  std::map<InodeId, std::list<File>::iterator> files_;
};

}  // namespace dogfs::mount
