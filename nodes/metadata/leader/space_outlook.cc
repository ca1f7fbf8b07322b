#include "nodes/metadata/leader/space_outlook.h"

#include <algorithm>

#include "core/placement/space_verdict.h"

namespace dogfs::nodes {

uint64_t bytes_missing_on(const proto::DiskReports& server, uint64_t bytes) {
  constexpr auto kUse = placement::SpaceUse::kNewData;
  const uint64_t file_bytes = bytes + placement::kShardFileOverhead;
  uint64_t missing = UINT64_MAX;
  for (const proto::DiskReport& disk : server.disks) {
    const auto empty = placement::figures_of_usage(disk.capacity_bytes, 0);
    if (!disk.failure.empty() || disk.draining ||
        placement::judge_space(empty, file_bytes, kUse) == placement::SpaceVerdict::kFull)
      continue;
    const auto space = placement::figures_of_usage(disk.capacity_bytes, disk.used_bytes);
    missing = std::min(missing, placement::bytes_to_free(space, file_bytes, kUse));
  }
  return missing;
}

proto::SpaceOutlookReply space_outlook(std::vector<ServerShortage> servers,
                                       uint32_t servers_needed) {
  if (servers_needed == 0 || servers.size() < servers_needed) return {.missing_bytes = UINT64_MAX};
  const auto hopeful = std::ranges::count_if(servers, [](const ServerShortage& server) {
    const uint64_t margin = server.coming_bytes > 0 ? placement::kShardFileOverhead : 0;
    return server.coming_bytes + margin >= server.missing_bytes;
  });
  const auto last = servers.begin() + servers_needed - 1;
  std::ranges::nth_element(servers, last, {}, &ServerShortage::missing_bytes);
  return {.missing_bytes = last->missing_bytes, .is_coming = hopeful >= servers_needed};
}

}  // namespace dogfs::nodes
