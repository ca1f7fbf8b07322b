#include "net/limits/memory_limit.h"

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>

#include "core/base/limits.h"
#include "net/limits/cgroups.h"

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

// Reads a cgroup's memory limit. A missing file, or cgroup v2's "max", means no limit.
uint64_t limit_in_file(const std::filesystem::path& file) {
  uint64_t bytes = 0;
  return std::ifstream(file) >> bytes ? bytes : kNoMemoryLimit;
}

}  // namespace

// Above memory.high the kernel does not kill a process, but slows it almost to a halt.
uint64_t memory_limit(const std::filesystem::path& root) {
  uint64_t least = machine_memory(root / "proc/meminfo");
  for (const std::filesystem::path& cgroup : binding_cgroups(root, "memory"))
    for (const char* file : {"memory.max", "memory.high", "memory.limit_in_bytes"})
      least = std::min(least, limit_in_file(cgroup / file));
  return least < kNoMemoryLimit ? least : 0;
}

}  // namespace dogfs::net
