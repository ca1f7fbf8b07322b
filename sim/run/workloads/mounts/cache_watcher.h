#pragma once
// The cache watcher: a process with a directory of its own, which it uses in turn through a plain
// mount and a mount with MountOptions::keep_for. So it knows since when each answer is outdated,
// and checks at once whether the manual allows that (README.md). Node code.

#include <functional>

#include "core/env/task.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/mounts/mount_record.h"

namespace dogfs::sim::posix {

// Mounts twice, works until `is_over`, and unmounts.
Task<> run_cache_watcher(Env& env, nodes::Client& client, mount::MountOptions options,
                         MountRecord& record, std::function<bool()> is_over);

}  // namespace dogfs::sim::posix
