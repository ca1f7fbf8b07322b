#pragma once
// FilePiece: a range of a file's plain bytes that is stored in one manner: as a hole, plain, or
// under one key. A plain file that was put or appended to is one piece, an encrypted file has a
// piece for each segment, and a file that was written in place has many. Plain values.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/time.h"
#include "core/ec/stripe.h"
#include "core/namespace/api/locations.h"

namespace dogfs::nodes {

// A located extent with the time of its lookup. `file_offset` counts stored bytes, not plain bytes.
struct KnownExtent : metadata::LocatedBlock {
  Instant when;
  uint64_t in_block(uint64_t stored_offset) const {
    return block_offset + (stored_offset - file_offset);
  }
};

struct FilePiece {
  ec::ByteRange plain;
  std::optional<metadata::SegmentSlice> sealed = {};
  std::string data_key = {};
  bool is_hole = false;
  // Where the piece's stored bytes begin, counted over the inline `head` and then `extents`. A
  // piece that was written in place has its own head and extents; others use their file's
  // (FilePlaces).
  uint64_t stored_offset = 0;
  Buffer head = {};
  std::vector<std::shared_ptr<const KnownExtent>> extents = {};

  // For an encrypted piece: the slice of its segment from this plain file offset, without the key.
  metadata::SegmentSlice slice_at(uint64_t offset) const {
    return {.start = sealed->start + (offset - plain.offset), .written = sealed->written};
  }
  // The stored bytes that hold a part of `plain`: whole frames, if the piece is encrypted.
  ec::ByteRange stored_range(ec::ByteRange part) const {
    if (!sealed) return {stored_offset + (part.offset - plain.offset), part.length};
    const metadata::SegmentSlice slice = slice_at(part.offset);
    return {stored_offset + slice.stored_begin() - sealed->stored_begin(),
            slice.stored_bytes(part.length)};
  }
};

}  // namespace dogfs::nodes
