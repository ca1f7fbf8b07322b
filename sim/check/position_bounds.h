#pragma once
// The bounds that real time sets to an operation's position in the log: after all operations that
// ended before it began, and before all that began after it ended.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sim/check/history.h"

namespace dogfs::sim {

struct PositionBounds {
  LogIndex low;
  LogIndex high{UINT64_MAX};
};

// Returns each operation's bounds. `placed` indexes the operations whose `positions` are certain.
std::vector<PositionBounds> find_position_bounds(const std::vector<Operation>& operations,
                                                 const std::vector<LogIndex>& positions,
                                                 std::vector<size_t> placed);

}  // namespace dogfs::sim
