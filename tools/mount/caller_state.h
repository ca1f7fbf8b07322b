#pragma once
// Whether the thread that waits for a request is dying. The kernel tells a mount only of the first
// signal, and not which signal it was, so the answer comes from /proc.

#include <cstdint>

namespace dogfs::tool {

enum class CallerState : uint8_t {
  kUnknown,  // /proc does not show the thread
  kAlive,
  kKilled,
  kExiting,  // exiting normally; the kernel closes its files, and discards all signals for it
};

CallerState state_of_caller(uint32_t thread);
// Whether /proc uses the thread ids that the mount's requests carry.
bool proc_shows_own_namespace();

}  // namespace dogfs::tool
