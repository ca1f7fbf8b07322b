#pragma once
// DirectWrites: the first writes of a new file, with O_DIRECT, for as long as they are long and
// aligned. Its calls block, and may run on several threads at a time.

#include <atomic>
#include <cstdint>
#include <expected>
#include <mutex>

#include "core/base/buffer.h"

namespace dogfs::net {

class DirectWrites {
 public:
  // A shorter write is not worth a request of its own to the device.
  static constexpr size_t kBytesMin = size_t{128} << 10;
  // Of offset, length and memory. No device that is used wants more.
  static constexpr uint64_t kAlignment = 4096;

  // `active`: the descriptor has O_DIRECT. The descriptor stays its owner's.
  DirectWrites(int descriptor, bool active) : descriptor_(descriptor), active_(active) {}

  bool is_active() const { return active_; }
  // The number of bytes written, or an errno. Call end() before writing the rest.
  std::expected<size_t, int> write(uint64_t offset, const Buffer& bytes);
  // Clears O_DIRECT for good, and frees the space that was allocated beyond the file's end.
  void end();

 private:
  void allocate_ahead(uint64_t offset, size_t length);

  const int descriptor_;
  std::atomic<bool> active_;
  std::mutex mutex_;  // keeps writes out of end(), which would cut them off
  uint64_t allocated_end_ = 0;
};

}  // namespace dogfs::net
