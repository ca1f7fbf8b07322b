#pragma once
// FrameDecrypter: turns the stored bytes of a slice of an encrypted segment into its plain bytes.
// No byte leaves it before its frame is authenticated. It decrypts each cell as it comes, on the
// event loop: the bytes are in that core's cache, and a change of threads costs more. Pure.

#include "core/encryption/frames.h"
#include "core/namespace/api/encryption/segment.h"
#include "nodes/client/api/piece_queue.h"

namespace dogfs::nodes {

class FrameDecrypter {
 public:
  // Decrypts the first `length` plain bytes of the slice.
  FrameDecrypter(const crypto::Key& key, metadata::SegmentSlice slice, uint64_t length)
      : key_(key), rest_(std::move(slice)), length_(length) {}

  // Takes the next stored bytes, from SegmentSlice::stored_begin() on. Gives the plain bytes of the
  // frames that are whole now; perhaps none. kCorrupt: a frame is not authentic.
  Result<Buffer> add(Buffer stored);

 private:
  const crypto::Key key_;
  metadata::SegmentSlice rest_;
  uint64_t length_;  // plain bytes still to be returned
  PieceQueue queue_;
};

}  // namespace dogfs::nodes
