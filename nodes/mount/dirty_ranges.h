#pragma once
// DirtyRanges: the bytes that were written to a file and are not committed. A later write replaces
// the bytes that it overlaps. Pure; it shares the buffers that it is given.

#include <map>
#include <vector>

#include "core/base/buffer.h"
#include "core/namespace/api/operations/inodes.h"

namespace dogfs::mount {

class DirtyRanges {
 public:
  void write(uint64_t offset, Buffer bytes);

  bool empty() const { return pieces_.empty(); }
  uint64_t end() const;
  // The number of contiguous dirty ranges.
  size_t range_count() const { return range_count_; }
  std::vector<metadata::FileRange> ranges() const;
  // The bytes of all ranges, in order.
  std::vector<Buffer> buffers() const;

  // Writes the dirty bytes within `range` into `other`.
  void copy_to(DirtyRanges& other, metadata::FileRange range) const;
  // Copies the dirty bytes into memory that holds the file from `offset` on.
  void overlay_onto(std::span<uint8_t> memory, uint64_t offset) const;

 private:
  using Pieces = std::map<uint64_t, Buffer>;
  // The first piece that ends at the offset or after it.
  Pieces::const_iterator first_reaching(uint64_t offset) const;

  Pieces pieces_;  // by offset; no two overlap
  size_t range_count_ = 0;
};

}  // namespace dogfs::mount
