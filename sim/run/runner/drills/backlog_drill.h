#pragma once
// Counts the rows that the metadata servers' background work visits in each phase of a mass removal
// (the backlog drill of drill.h). A phase that only waits has the same limit at any size.
// Deterministic for a given number of blocks.

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "sim/check/violation.h"

namespace dogfs::sim {

inline constexpr std::array<uint64_t, 2> kBackgroundBlocks = {2'000, 20'000};

struct BackgroundCosts {
  struct Phase {
    std::string_view name;
    uint64_t rows = 0;
    uint64_t rows_max = 0;
    uint64_t longest_turn = 0;
    uint64_t longest_turn_max = 0;
  };
  std::vector<Phase> phases;
  std::vector<Violation> violations;  // includes the counts that exceed their ceilings
};

BackgroundCosts count_background_costs(uint64_t blocks);

}  // namespace dogfs::sim
