#pragma once
// FileReads: the current bytes of open files: those that are committed, and over them those that
// this mount has not committed yet. Owned by the FileSystem; one thread; any number of calls at a
// time.

#include <vector>

#include "nodes/mount/buffer_budget.h"
#include "nodes/mount/cluster_calls.h"
#include "nodes/mount/open_state.h"

namespace dogfs::mount {

class FileReads {
 public:
  FileReads(MountParts& parts, ClusterCalls& calls, size_t memory_bytes)
      : parts_(parts), calls_(calls), budget_(parts.env, memory_bytes) {}

  // The range that a query should locate for a read at this offset.
  static metadata::FileRange range_to_locate(uint64_t offset);
  // Caches the block locations in `found` for later reads, unless the file has changed since.
  void remember(Inode& inode, metadata::InodeFound found);

  // Returns fewer bytes only at the end of the file. This mount must have no appends in flight.
  Task<MountResult<std::vector<Buffer>>> read(InodePointer inode, metadata::FileRange range);

  // The committed bytes of these ranges, all of one version. EAGAIN: the file changed meanwhile.
  struct Version {
    uint64_t contents = 0;
    std::vector<Buffer> bytes;
  };
  Task<MountResult<Version>> read_version(InodePointer inode,
                                          std::vector<metadata::FileRange> ranges);

  // As lseek(2) with SEEK_DATA or SEEK_HOLE, of the committed bytes.
  Task<MountResult<uint64_t>> seek(InodePointer inode, uint64_t offset, bool to_data);

 private:
  using Places = std::shared_ptr<nodes::FilePlaces>;
  struct Committed {
    std::vector<Buffer> bytes;
    uint64_t file_length = 0;
  };

  Task<MountResult<Places>> locate(InodePointer inode, uint64_t offset,
                                   uint64_t* contents = nullptr);
  Places places_of(metadata::FileLocation location) const;
  Task<MountResult<Committed>> read_committed(InodePointer inode, metadata::FileRange range);

  MountParts& parts_;
  ClusterCalls& calls_;
  BufferBudget budget_;
};

}  // namespace dogfs::mount
