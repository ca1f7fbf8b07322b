#pragma once
// MergeBudget: how many bytes a mount may write again to merge small pieces. Each committed range
// earns a fixed number of bytes, so a write costs the same in a file of any size. Without it, all
// parts of a large file would become fragmented at about the same time, and stall its writer.

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/namespace/api/operations/inodes.h"

namespace dogfs::mount {

class MergeBudget {
 public:
  // The merge bytes that a written range earns. It adds at most two pieces to the file, so merging
  // keeps up once pieces have 1.5 KiB on average. Larger pieces are merged in part: a higher rate
  // would multiply the bytes that each overwritten page costs.
  static constexpr int64_t kBytesPerRange = 3 * limits::kKiB;
  static constexpr int64_t kSavedBytesMax = 4 * limits::kMiB;

  void earn(size_t ranges) {
    bytes_ = std::min(kSavedBytesMax, bytes_ + static_cast<int64_t>(ranges) * kBytesPerRange);
  }

  // Picks the fragmented ranges to merge now, sorted by offset. All have about equally many pieces,
  // so the shortest are preferred. The last may overdraw the budget, so no range is too long.
  std::vector<metadata::FileRange> spend(std::vector<metadata::FileRange> crowded) {
    std::ranges::sort(crowded, {}, [](const metadata::FileRange& range) {
      return std::pair(range.length, range.offset);
    });
    size_t count = 0;
    while (count < crowded.size() && bytes_ > 0)
      bytes_ -= static_cast<int64_t>(crowded[count++].length);
    crowded.resize(count);
    std::ranges::sort(crowded, {}, &metadata::FileRange::offset);
    return crowded;
  }

 private:
  int64_t bytes_ = kSavedBytesMax;
};

}  // namespace dogfs::mount
