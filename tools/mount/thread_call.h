#pragma once
// The system call in which a thread waits for the mount. FUSE does not name it, so the answer comes
// from /proc. Linux shows it only to a process that may trace the thread.

#include <cstdint>

#include "nodes/mount/requests.h"

namespace dogfs::tool {

// It may block on the thread's process, so it must not run on the event loop.
mount::ThreadCall read_thread_call(uint32_t thread);

}  // namespace dogfs::tool
