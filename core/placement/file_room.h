#pragma once
// How much more can be stored, where each shard of a block goes to another server. `dogfs df` and
// a mount's statfs both show it. Pure; takes as long as sorting the servers.

#include <cstdint>
#include <vector>

#include "core/placement/cluster_map.h"
#include "core/placement/policy.h"

namespace dogfs::placement {

struct FileRoom {
  uint64_t bytes = 0;   // of files; the reserve stays free
  uint32_t needed = 0;  // servers, to store anything
  uint32_t live = 0;
};
FileRoom file_room(const ClusterMap& map, const Policy& policy);

// The most bytes that a shard of each block can have together, in any number of blocks. `free`:
// bytes of each server. Blocks have `width` shards, at least 1, and no fewer than `needed` where
// not so many servers can take one.
uint64_t shard_room(std::vector<uint64_t> free, uint32_t width, uint32_t needed);

}  // namespace dogfs::placement
