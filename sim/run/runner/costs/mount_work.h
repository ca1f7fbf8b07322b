#pragma once
// The operations of a mount whose costs have ceilings. They are system calls to the model of the
// kernel (../mounts/kernel.h), and each checks its answer. Node code.

#include <span>

#include "sim/run/runner/costs/everyday_work.h"

namespace dogfs::sim {

// As everyday_operations(). They need Workbench::kernel, on the bucket that fill_for_mount() makes.
std::span<const EverydayOperation> mount_operations();
// For a mount with MountOptions::keep_for. They run first, while no removed file lingers.
std::span<const EverydayOperation> cached_mount_operations();

inline constexpr const char* kCostMountPath = "/mounted/work";
Task<Result<void>> fill_for_mount(Workbench bench);

}  // namespace dogfs::sim
