#pragma once
// The cgroups whose limits bind this process. Sources: cgroups(7), and the kernel's
// admin-guide/cgroup-v2.rst.

#include <filesystem>
#include <string_view>
#include <vector>

namespace dogfs::net {

// The directories of this process's cgroups and of those above them: in the hierarchy of version 2,
// and in that of version 1 with this controller. `root` holds proc and sys/fs/cgroup. A directory
// may be missing: a container may see its own cgroup at the mount point, and nothing below it.
std::vector<std::filesystem::path> binding_cgroups(const std::filesystem::path& root,
                                                   std::string_view controller);

}  // namespace dogfs::net
