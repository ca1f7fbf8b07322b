#pragma once
// PieceQueue: bytes that came in pieces of any sizes, taken from the front without a copy. A value,
// used by one thread.

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "core/base/buffer.h"

namespace dogfs::nodes {

// Fewer bytes cost less to encrypt than to hand to another thread.
inline constexpr size_t kOffloadedCipherBytesMin = size_t{128} * 1024;

class PieceQueue {
 public:
  size_t size() const { return size_; }

  void push(Buffer piece) {
    size_ += piece.size();
    if (!piece.empty()) pieces_.push_back(std::move(piece));
  }

  // Removes and returns the first `bytes` bytes, which must not exceed size().
  std::vector<Buffer> take(size_t bytes) {
    std::vector<Buffer> taken;
    size_ -= bytes;
    while (bytes > 0) {
      Buffer& front = pieces_.front();
      const size_t part = std::min(bytes, front.size());
      taken.push_back(front.slice(0, part));
      front = front.suffix(part);
      if (front.empty()) pieces_.pop_front();
      bytes -= part;
    }
    return taken;
  }

 private:
  std::deque<Buffer> pieces_;
  size_t size_ = 0;
};

}  // namespace dogfs::nodes
