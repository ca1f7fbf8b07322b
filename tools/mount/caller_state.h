#pragma once
// Whether the thread that waits for a request is dying, and which system call it is in. FUSE names
// neither the signal nor the call, so the answers come from /proc.

#include <cstdint>

#include "tools/mount/descriptor.h"

namespace dogfs::tool {

enum class CallerState : uint8_t {
  kUnknown,  // /proc does not show the thread
  kAlive,
  kKilled,
  kExiting,  // by itself; the kernel closes its files, and discards all signals for it
};

CallerState state_of_caller(uint32_t thread);

class CallerCalls {
 public:
  // As in KernelCaches. Linux shows a thread's kernel stack only to root.
  bool is_creating(uint32_t thread);

 private:
  uint32_t thread_ = 0;
  // That thread's files in /proc.
  Descriptor call_;
  Descriptor stack_;
};

}  // namespace dogfs::tool
