#include "nodes/metadata/leader/space_outlook.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/placement/reserve.h"

namespace dogfs::nodes {

// The most that a shard's file needs beside its bytes. Most files need far less.
static constexpr uint64_t kShardFileOverhead = 16 * limits::kKiB;

uint64_t bytes_missing_on(const proto::DiskReports& server, uint64_t bytes) {
  uint64_t missing = UINT64_MAX;
  for (const proto::DiskReport& disk : server.disks) {
    const uint64_t needed =
        bytes + kShardFileOverhead +
        placement::reserved_bytes_for(placement::SpaceUse::kNewData, disk.capacity_bytes);
    if (!disk.failure.empty() || disk.draining || needed > disk.capacity_bytes) continue;
    const uint64_t free = disk.capacity_bytes - std::min(disk.used_bytes, disk.capacity_bytes);
    missing = std::min(missing, needed - std::min(needed, free));
  }
  return missing;
}

proto::SpaceOutlookReply space_outlook(std::vector<ServerShortage> servers,
                                       uint32_t servers_needed) {
  if (servers_needed == 0 || servers.size() < servers_needed) return {.missing_bytes = UINT64_MAX};
  const auto hopeful = std::ranges::count_if(servers, [](const ServerShortage& server) {
    const uint64_t margin = server.coming_bytes > 0 ? kShardFileOverhead : 0;
    return server.coming_bytes + margin >= server.missing_bytes;
  });
  const auto last = servers.begin() + servers_needed - 1;
  std::ranges::nth_element(servers, last, {}, &ServerShortage::missing_bytes);
  return {.missing_bytes = last->missing_bytes, .is_coming = hopeful >= servers_needed};
}

}  // namespace dogfs::nodes
