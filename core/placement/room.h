#pragma once
// Room: whether a chunk server can take a shard. Placement, repair, rebalancing, plans and the
// status all ask this one function. Pure; part of the replicated state since cluster version 10.

#include <algorithm>
#include <cstdint>

#include "core/base/limits.h"

namespace dogfs::placement {

// Best first.
enum class Room : uint8_t {
  kAmple,
  kTight,  // the shard fits, unless other writers come first; also when the size is not known
  kNone,
};

// The headroom is for writes that the last heartbeat did not show yet.
constexpr Room room_for(uint64_t shard_bytes, uint64_t capacity_bytes, uint64_t used_bytes) {
  constexpr uint64_t kFileOverhead = 16 * limits::kKiB;  // header, footer, directory entry
  constexpr uint64_t kHeadroomMax = 1024 * limits::kMiB;
  if (capacity_bytes == 0) return Room::kTight;
  const uint64_t free = capacity_bytes - std::min(used_bytes, capacity_bytes);
  if (free < shard_bytes + kFileOverhead) return Room::kNone;
  const uint64_t headroom = std::min(capacity_bytes / 20, kHeadroomMax);
  return free - shard_bytes >= headroom ? Room::kAmple : Room::kTight;
}

}  // namespace dogfs::placement
