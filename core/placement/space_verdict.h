#pragma once
// SpaceVerdict: whether bytes fit on a disk or a server. The leader, the chunk server and the
// writer all ask judge_space(), each with the figures that it has. Pure. Placement follows the
// verdict, so a change of it needs a cluster version.

#include <algorithm>
#include <cstdint>

#include "core/base/limits.h"
#include "core/placement/reserve.h"

namespace dogfs::placement {

enum class SpaceVerdict : uint8_t {
  kFits,
  kFull,
  kUnknown,  // never a cause for Code::kNoSpace, or for the advice to remove files
};

// The most that a shard's file needs beside its bytes: header, footer and directory entry.
inline constexpr uint64_t kShardFileOverhead = 16 * limits::kKiB;

struct SpaceFigures {
  uint64_t capacity_bytes = 0;  // 0 if the disks have not told their space
  uint64_t free_bytes = 0;      // with the reserve
  uint32_t disks = 1;
};

constexpr SpaceFigures figures_of_usage(uint64_t capacity_bytes, uint64_t used_bytes,
                                        uint32_t disks = 1) {
  return {capacity_bytes, capacity_bytes - std::min(used_bytes, capacity_bytes), disks};
}

// The bytes to delete before `bytes` fit beside the reserve. 0 if the space is unknown.
constexpr uint64_t bytes_to_free(SpaceFigures space, uint64_t bytes, SpaceUse use) {
  if (space.capacity_bytes == 0) return 0;
  const uint64_t reserve = reserved_bytes_for(use, space.capacity_bytes, space.disks);
  const uint64_t needed = bytes + std::min(reserve, UINT64_MAX - bytes);
  return needed - std::min(needed, space.free_bytes);
}

inline SpaceVerdict judge_space(SpaceFigures space, uint64_t bytes, SpaceUse use) {
  if (space.capacity_bytes == 0) return SpaceVerdict::kUnknown;
  return bytes_to_free(space, bytes, use) == 0 ? SpaceVerdict::kFits : SpaceVerdict::kFull;
}

}  // namespace dogfs::placement
