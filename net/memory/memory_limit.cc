#include "net/memory/memory_limit.h"

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>

#include "core/base/limits.h"

namespace dogfs::net {
namespace {

// Version 1 of cgroups writes "no limit" as a number just below 2^63.
constexpr uint64_t kNoMemoryLimit = uint64_t{1} << 62;

uint64_t machine_memory(const std::filesystem::path& meminfo) {
  std::ifstream lines(meminfo);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string name;
    uint64_t kibibytes = 0;
    if (words >> name >> kibibytes && name == "MemTotal:") return kibibytes * limits::kKiB;
  }
  return kNoMemoryLimit;
}

// Version 2 writes "no limit" as "max".
uint64_t limit_in_file(const std::filesystem::path& file) {
  uint64_t bytes = 0;
  return std::ifstream(file) >> bytes ? bytes : kNoMemoryLimit;
}

// A container may see its own cgroup at the mount point, and nothing at the path that is named.
uint64_t limit_along(std::filesystem::path directory, const std::filesystem::path& cgroup,
                     const char* file) {
  uint64_t least = limit_in_file(directory / file);
  for (const auto& name : cgroup.relative_path()) {
    if (name == "..") return kNoMemoryLimit;  // it lies outside of what is mounted
    directory /= name;
    least = std::min(least, limit_in_file(directory / file));
  }
  return least;
}

}  // namespace

uint64_t memory_limit(const std::filesystem::path& root) {
  const std::filesystem::path mount = root / "sys/fs/cgroup";
  uint64_t least = machine_memory(root / "proc/meminfo");
  std::ifstream lines(root / "proc/self/cgroup");
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);  // hierarchy:controllers:path
    std::string hierarchy;
    std::string controllers;
    std::string cgroup;
    if (!std::getline(fields, hierarchy, ':') || !std::getline(fields, controllers, ':') ||
        !std::getline(fields, cgroup))
      continue;
    if (controllers.empty())
      least = std::min(least, limit_along(mount, cgroup, "memory.max"));
    else if (("," + controllers + ",").contains(",memory,"))
      least = std::min(least, limit_along(mount / "memory", cgroup, "memory.limit_in_bytes"));
  }
  return least < kNoMemoryLimit ? least : 0;
}

}  // namespace dogfs::net
