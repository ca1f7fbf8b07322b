#pragma once
// Tests the staleness of a mount's caches. One process uses a private directory in turn through a
// plain mount and a mount with long-lived caches (MountOptions::keep_for). So it knows how stale
// each answer is, and checks at once whether the manual allows that (README.md).

#include <functional>

#include "core/env/task.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/mounts/mount_record.h"

namespace dogfs::sim::posix {

// Mounts twice, works until `is_over`, and unmounts.
Task<> run_cache_watcher(Env& env, nodes::Client& client, mount::MountOptions options,
                         MountRecord& record, std::function<bool()> is_over);

}  // namespace dogfs::sim::posix
