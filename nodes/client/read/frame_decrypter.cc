#include "nodes/client/read/frame_decrypter.h"

#include <algorithm>
#include <utility>

namespace dogfs::nodes {

Result<Buffer> FrameDecrypter::add(Buffer stored) {
  queue_.push(std::move(stored));
  const uint64_t header = rest_.start == 0 ? metadata::kSegmentHeaderBytes : 0;
  if (queue_.size() <= header) return Buffer();
  uint64_t size = queue_.size() - header;
  if (queue_.size() < rest_.stored_bytes(length_)) size -= size % metadata::kStoredFrameBytes;
  if (size == 0) return Buffer();
  queue_.take(header);
  const encryption::FrameRun run{
      .first = rest_.start / metadata::kPlainFrameBytes,
      .ends = rest_.stored_begin() + header + size == metadata::stored_bytes_of(rest_.written)};
  const auto plain = encryption::open_frames(key_, run, queue_.take(size));
  if (!plain) return fail(plain.error().in("the file is damaged"));
  const uint64_t skipped = rest_.start % metadata::kPlainFrameBytes;
  const uint64_t length = std::min<uint64_t>(plain->size() - skipped, length_);
  rest_.start += length;
  length_ -= length;
  return plain->slice(skipped, length);
}

}  // namespace dogfs::nodes
