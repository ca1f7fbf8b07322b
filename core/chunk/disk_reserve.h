#pragma once
// Enforces a disk's reserve: the free space that new data may not use (core/placement/reserve.h).
// It applies to shard files and append logs alike. Pure.

#include <algorithm>
#include <cstdint>

#include "core/base/error.h"
#include "core/env/disk.h"
#include "core/placement/reserve.h"

namespace dogfs::chunk {

using placement::SpaceUse;

inline uint64_t free_bytes_on(const Space& disk, SpaceUse use) {
  return disk.free_bytes -
         std::min(disk.free_bytes, placement::reserved_bytes_for(use, disk.total_bytes));
}

// Fails with kNoSpace unless the disk has `bytes` free for this kind of use.
inline Result<void> check_reserve(const Space& disk, uint64_t bytes, SpaceUse use) {
  const uint64_t free = free_bytes_on(disk, use);
  if (free >= std::max<uint64_t>(bytes, 1)) return {};
  return fail(Code::kNoSpace, "{} bytes are free beside the disk's reserve, and {} are needed",
              free, bytes);
}

}  // namespace dogfs::chunk
