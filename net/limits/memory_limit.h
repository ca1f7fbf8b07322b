#pragma once
// How much memory this process can get: the least of the machine's memory and the limits of its
// cgroup and of those above it. Sources: cgroups(7), proc(5), and the kernel's
// admin-guide/cgroup-v2.rst and admin-guide/cgroup-v1/memory.rst.

#include <cstdint>
#include <filesystem>

namespace dogfs::net {

// In bytes; 0: not known. `root` holds proc and sys/fs/cgroup. Files that are missing or malformed
// set no limit.
uint64_t memory_limit(const std::filesystem::path& root);

}  // namespace dogfs::net
