#pragma once
// The floors and ceilings of randomised runs (sim/check/floors.h): those of faults, servers and
// drills, which stand here, and those that each workload brings.
// Pure.

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "sim/check/floors.h"

namespace dogfs::sim {

std::span<const Floor> floors();

struct Shortfall {
  std::string_view figure;
  uint64_t reached;
  uint64_t demanded;
};
// Empty when the range is too short to judge.
std::vector<Shortfall> below_floors(const Tally& tally, uint64_t seeds);

// The same the other way: what an oracle gave up must stay rare, or it is green for nothing.
std::span<const Floor> ceilings();
std::vector<Shortfall> above_ceilings(const Tally& tally, uint64_t seeds);

}  // namespace dogfs::sim
