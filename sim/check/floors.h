#pragma once
// Floors: how much a range of seeds must have gone through to count. A simulator whose faults no
// longer fire is green for nothing; so each figure has a minimum per thousand seeds, and a
// range of kFloorSeedsMin seeds or more fails below it.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace dogfs::sim {

inline constexpr uint64_t kFloorSeedsMin = 100;

// Figures by name, summed over seeds: "crash", "crash.effect", "elections".
using Tally = std::map<std::string, uint64_t, std::less<>>;

struct Floor {
  std::string_view figure;
  uint64_t per_thousand_seeds;
};

}  // namespace dogfs::sim
