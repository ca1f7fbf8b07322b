#pragma once
// The operations of a mount whose costs have ceilings. They are system calls to the model of the
// kernel (../mounts/kernel.h), and each checks its answer. Node code.

#include <span>

#include "sim/run/runner/costs/everyday_work.h"

namespace dogfs::sim {

// Like everyday_operations(). Needs CostContext::kernel, mounted on fill_for_mount()'s bucket.
std::span<const EverydayOperation> mount_operations();
// Operations for a mount with MountOptions::keep_for. They run first, before any file is removed.
std::span<const EverydayOperation> cached_mount_operations();

inline constexpr const char* kCostMountPath = "/mounted/work";
Task<Result<void>> fill_for_mount(CostContext bench);

}  // namespace dogfs::sim
