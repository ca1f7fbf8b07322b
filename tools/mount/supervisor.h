#pragma once
// The supervisor: the process that mounts, keeps the kernel's device, and runs a worker that serves
// it. When a worker is killed, the next one takes over, so the mount point stays alive (README.md).
// It has one thread, and never talks to the cluster.

#include <functional>

#include "core/base/error.h"
#include "core/base/time.h"
#include "tools/mount/mount_plan.h"

namespace dogfs::tool {

// A worker that is asked to stop has this long to commit its buffered changes.
inline constexpr Duration kStopLimit = 40s;

// Returns when the file system is unmounted, also after SIGINT or SIGTERM. `on_ready` is called
// once, when requests are served. kUnknown: changes may have been lost.
Result<void> supervise_mount(const MountPlan& plan, const std::function<void()>& on_ready);

}  // namespace dogfs::tool
