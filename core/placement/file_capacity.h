#pragma once
// How much more can be stored, where each shard of a block goes to another server. `dogfs df` and
// a mount's statfs both show it. Pure; takes as long as sorting the servers.

#include <cstdint>
#include <vector>

#include "core/placement/cluster_map.h"
#include "core/placement/policy.h"

namespace dogfs::placement {

struct FileCapacity {
  uint64_t bytes = 0;   // file bytes that still fit, without using the disks' reserve
  uint32_t needed = 0;  // the servers needed to store anything
  uint32_t live = 0;
};
FileCapacity file_capacity(const ClusterMap& map, const Policy& policy);

// The largest sum of shard sizes, counting one shard per block, that the servers can hold. `free`
// has each server's free bytes. A block has `width` shards (at least 1), or as few as `needed` if
// fewer servers have space.
uint64_t shard_capacity(std::vector<uint64_t> free, uint32_t width, uint32_t needed);

}  // namespace dogfs::placement
