#pragma once
// Enforces a disk's reserve: the free space that new data may not use (core/placement/reserve.h).
// It applies to shard files and append logs alike. Pure.

#include <algorithm>
#include <cstdint>

#include "core/base/error.h"
#include "core/env/disk.h"
#include "core/placement/reserve.h"

namespace dogfs::placement {
enum class SpaceVerdict : uint8_t;
}

namespace dogfs::chunk {

using placement::SpaceUse;

inline uint64_t free_bytes_on(const Space& disk, SpaceUse use) {
  return disk.free_bytes -
         std::min(disk.free_bytes, placement::reserved_bytes_for(use, disk.total_bytes));
}

placement::SpaceVerdict judge_disk(const Space& disk, uint64_t bytes, SpaceUse use);

// Fails with kNoSpace if the disk is too full for `bytes` of this kind of use.
Result<void> check_reserve(const Space& disk, uint64_t bytes, SpaceUse use);

}  // namespace dogfs::chunk
