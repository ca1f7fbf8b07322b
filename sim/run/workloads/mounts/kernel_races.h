#pragma once
// The kernel races: a process with two mounts of its own brings about the moments in which Linux
// decides from its caches, or sends other requests than a system call suggests (README.md). Each
// call must end as it would on a local disk.

#include <functional>

#include "core/env/task.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/mounts/mount_record.h"

namespace dogfs::sim::posix {

// Mounts as root, runs each race once unless `is_over`, and unmounts.
Task<> run_kernel_races(Env& env, nodes::Client& client, mount::MountOptions options,
                        MountRecord& record, std::function<bool()> is_over);

}  // namespace dogfs::sim::posix
