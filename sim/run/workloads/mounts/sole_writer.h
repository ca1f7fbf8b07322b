#pragma once
// The sole writer: a process that has a mount and its files to itself, and takes no locks. So it
// knows exactly what each file must hold, and checks that at once (README.md). It crashes the
// worker of its mount at times.

#include <functional>

#include "core/env/task.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/mounts/mount_record.h"

namespace dogfs::sim::posix {

// Mounts, runs programs until `is_over`, and unmounts.
Task<> run_sole_writer(Env& env, nodes::Client& client, mount::MountOptions options,
                       const Scenario* scenario, MountRecord& record,
                       std::function<bool()> is_over);

}  // namespace dogfs::sim::posix
