#include "nodes/health/memory.h"

#include <fmt/ranges.h>

#include "core/base/limits.h"
#include "nodes/client/group_admin.h"

namespace dogfs::nodes {
namespace {

constexpr uint64_t kMemoryLowPercent = 80;

}  // namespace

std::optional<Finding> memory_finding(const GroupView& group) {
  std::vector<std::string> low;
  for (const GroupMember& member : group.members) {
    if (member.memory_limit_bytes == 0) continue;
    const uint64_t percent = member.memory_bytes * 100 / member.memory_limit_bytes;
    if (percent >= kMemoryLowPercent)
      low.push_back(fmt::format("{} ({} % of {} MiB used)", member.name, percent,
                                member.memory_limit_bytes / limits::kMiB));
  }
  if (low.empty()) return std::nullopt;
  return Finding{"METADATA_MEMORY_LOW", false,
                 fmt::format("nearly out of memory: {}", fmt::join(low, ", ")),
                 "add memory or remove files. A lower inline size makes new small files take less: "
                 "dogfs admin inline"};
}

}  // namespace dogfs::nodes
