#pragma once
// The mount operations whose costs ceilings.txt limits. They are system calls to the simulated
// kernel (sim/run/workloads/mounts/kernel.h), and each checks its answer.

#include <span>

#include "sim/run/runner/costs/everyday_work.h"

namespace dogfs::sim {

// Like everyday_operations(). Needs CostContext::kernel, mounted on fill_for_mount()'s bucket.
std::span<const EverydayOperation> mount_operations();
// Operations for a mount with long-lived caches (MountOptions::keep_for). Run before any removal.
std::span<const EverydayOperation> cached_mount_operations();

inline constexpr const char* kCostMountPath = "/mounted/work";
Task<Result<void>> fill_for_mount(CostContext bench);

}  // namespace dogfs::sim
