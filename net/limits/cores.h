#pragma once
// How many cores this process can keep busy. Sources: sched_getaffinity(2), and the kernel's
// admin-guide/cgroup-v2.rst and scheduler/sched-bwc.rst.

#include <cstdint>
#include <filesystem>
#include <optional>

namespace dogfs::net {

// The least CPU quota of this process's cgroups, rounded up to whole cores. `root` holds proc and
// sys/fs/cgroup. Files that are missing or malformed set no quota.
std::optional<uint64_t> quota_in_cores(const std::filesystem::path& root);

// The cores that the affinity mask and the CPU quota allow; at least 1.
uint32_t usable_cores();

}  // namespace dogfs::net
