#include "core/chunk/disk_reserve.h"

#include <algorithm>

#include "core/placement/space_verdict.h"

namespace dogfs::chunk {

placement::SpaceVerdict judge_disk(const Space& disk, uint64_t bytes, SpaceUse use) {
  return placement::judge_space({disk.total_bytes, disk.free_bytes}, bytes, use);
}

Result<void> check_reserve(const Space& disk, uint64_t bytes, SpaceUse use) {
  if (judge_disk(disk, std::max<uint64_t>(bytes, 1), use) != placement::SpaceVerdict::kFull)
    return {};
  return fail(Code::kNoSpace, "{} bytes are free beside the disk's reserve, and {} are needed",
              free_bytes_on(disk, use), bytes);
}

}  // namespace dogfs::chunk
