#pragma once
// Readahead: tells streams of reads from jumps, and says which bytes to fetch before they are asked
// for. A read that begins where another read of the same file ended continues its stream, whoever
// asks: so the ranged requests of an S3 client are a stream, too. Pure, and of a fixed size.

#include <array>
#include <cstdint>

#include "core/base/ids.h"
#include "core/ec/stripe.h"

namespace dogfs::nodes {

class Readahead {
 public:
  // Prefetches at most `window_max` bytes past the end of a read.
  explicit Readahead(uint64_t window_max) : window_max_(window_max) {}

  // Sets the largest readahead window. Running streams adopt it with their next reads.
  void set_window_max(uint64_t bytes) { window_max_ = bytes; }
  // Records a read. Returns the range of the file to prefetch now, which is usually empty.
  ec::ByteRange after(InodeId file, ec::ByteRange read);

 private:
  struct Stream {
    InodeId file;
    uint64_t next = 0;  // where its next read would begin
    uint64_t fetched_to = 0;
    uint64_t window = 0;
    uint32_t reads = 0;
  };
  Stream& slot(InodeId file, uint64_t offset);

  uint64_t window_max_;
  std::array<Stream, 256> streams_{};  // a hash table; an evicted stream restarts its readahead
};

}  // namespace dogfs::nodes
