#pragma once
// The floors and ceilings of randomised runs (sim/check/floors.h): those of faults, servers and
// drills, which stand here, and those that each workload brings.
// Pure.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/floors.h"

namespace dogfs::sim {

std::span<const Floor> floors();

// How many of `seeds` must meet the situation: the expected number less four standard deviations,
// and at least one of kStretchSeeds.
uint64_t seeds_demanded(const Floor& floor, uint64_t seeds);

struct MissedFloor {
  Floor floor;
  uint64_t first_seed;
  uint64_t last_seed;
  uint64_t reached;  // in seeds
  uint64_t demanded;
};
std::string describe(const MissedFloor& missed);

// The situations that each seed has met.
class Coverage {
 public:
  // In any order. The last tally of a seed counts.
  void add(uint64_t seed, const Tally& tally);
  // Judges all seeds together, and each stretch. Names a floor at most once.
  std::vector<MissedFloor> missed_floors() const;

 private:
  std::map<uint64_t, std::vector<bool>> met_;  // by seed, in the order of floors()
};

struct BrokenCeiling {
  std::string_view figure;
  uint64_t reached;
  uint64_t allowed;
};

// An oracle must seldom give up, or it is green for nothing. `tally` has the sums of the seeds.
std::span<const FigureCeiling> ceilings();
std::vector<BrokenCeiling> above_ceilings(const Tally& tally, uint64_t seeds);

}  // namespace dogfs::sim
