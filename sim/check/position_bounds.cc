#include "sim/check/position_bounds.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace dogfs::sim {

std::vector<PositionBounds> find_position_bounds(const std::vector<Operation>& operations,
                                                 const std::vector<LogIndex>& positions,
                                                 std::vector<size_t> placed) {
  const auto began = [&](size_t i) { return std::pair(operations[i].began, i); };
  const auto ended = [&](size_t i) { return std::pair(operations[i].ended, i); };
  std::vector<PositionBounds> bounds(operations.size());
  std::vector<size_t> all(operations.size());
  for (size_t i = 0; i < all.size(); ++i) all[i] = i;

  // Forwards: the highest position that was answered before each operation began.
  std::ranges::sort(all, {}, began);
  std::ranges::sort(placed, {}, ended);
  LogIndex low;
  for (size_t next = 0; const size_t i : all) {
    for (; next < placed.size() && operations[placed[next]].ended < operations[i].began; ++next)
      low = std::max(low, positions[placed[next]]);
    bounds[i].low = low;
  }

  // Backwards: the lowest position among the operations that began after each operation ended.
  std::ranges::sort(all, std::greater<>(), ended);
  std::ranges::sort(placed, std::greater<>(), began);
  LogIndex high(UINT64_MAX);
  for (size_t next = 0; const size_t i : all) {
    for (; next < placed.size() && operations[placed[next]].began > operations[i].ended; ++next)
      high = std::min(high, positions[placed[next]]);
    bounds[i].high = high;
  }
  return bounds;
}

}  // namespace dogfs::sim
