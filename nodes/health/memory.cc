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
  bool full = false;
  for (const GroupMember& member : group.members) {
    if (member.memory_limit_bytes == 0) continue;
    const bool has_budget = member.memory_needed_bytes > 0;
    const uint64_t bytes = has_budget ? member.memory_needed_bytes : member.memory_bytes;
    const uint64_t percent = bytes * 100 / member.memory_limit_bytes;
    full = full || (has_budget && percent >= limits::kMemoryFullPercent);
    if (percent >= kMemoryLowPercent)
      low.push_back(fmt::format("{} ({} % of {} MiB used)", member.name, percent,
                                member.memory_limit_bytes / limits::kMiB));
  }
  if (low.empty()) return std::nullopt;
  return Finding{
      "METADATA_MEMORY_LOW", false,
      fmt::format("nearly out of memory: {}{}", fmt::join(low, ", "),
                  full ? "; only reads and removals are possible" : ""),
      "add memory, or remove files, trash and snapshots. More metadata servers can share "
      "the load: dogfs admin groups"};
}

}  // namespace dogfs::nodes
