#include "net/limits/cores.h"

#include <algorithm>
#include <fstream>
#include <thread>

#include <sched.h>

#include "net/limits/cgroups.h"

namespace dogfs::net {
namespace {

// The cgroup's CPU quota in cores, if any. cgroup v2 writes "no quota" as "max", and v1 as -1.
std::optional<uint64_t> quota_of_cgroup(const std::filesystem::path& cgroup) {
  int64_t quota = 0;
  int64_t period = 0;
  if (!(std::ifstream(cgroup / "cpu.max") >> quota >> period)) {
    std::ifstream(cgroup / "cpu.cfs_quota_us") >> quota;
    std::ifstream(cgroup / "cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<uint64_t>((quota - 1) / period) + 1;
}

// Falls back to all cores if sched_getaffinity() fails, as it does when cpu_set_t is too small.
uint32_t cores_of_affinity() {
  cpu_set_t allowed{};
  if (::sched_getaffinity(0, sizeof allowed, &allowed) == 0)
    return static_cast<uint32_t>(CPU_COUNT(&allowed));
  return std::max(1U, std::thread::hardware_concurrency());
}

}  // namespace

std::optional<uint64_t> quota_in_cores(const std::filesystem::path& root) {
  std::optional<uint64_t> least;
  for (const std::filesystem::path& cgroup : binding_cgroups(root, "cpu"))
    if (const auto cores = quota_of_cgroup(cgroup))
      least = std::min(least.value_or(*cores), *cores);
  return least;
}

uint32_t usable_cores() {
  const uint64_t allowed = cores_of_affinity();
  return static_cast<uint32_t>(std::min(allowed, quota_in_cores("/").value_or(allowed)));
}

}  // namespace dogfs::net
