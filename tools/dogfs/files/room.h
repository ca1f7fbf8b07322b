#pragma once
// How much more can be stored, where each shard of a block goes to another server. Pure; takes as
// long as sorting the servers.

#include <cstdint>
#include <vector>

namespace dogfs::tool {

// The most bytes that a shard of each block can have together, in any number of blocks. `free`:
// bytes of each server. Blocks have `width` shards, at least 1, and no fewer than `needed` where
// not so many servers can take one.
uint64_t shard_room(std::vector<uint64_t> free, uint32_t width, uint32_t needed);

}  // namespace dogfs::tool
