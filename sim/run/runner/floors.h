#pragma once
// Checks that a range of seeds tested enough. A floor is the least number of seeds that must reach
// a situation, such as an election; a ceiling limits how often an oracle may give up. Workloads add
// their own to those for faults, servers and drills (sim/check/floors.h). Pure.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/floors.h"

namespace dogfs::sim {

std::span<const Floor> floors();

// How many of `seeds` must reach the floor's situation: the expected number less four standard
// deviations, and at least one in kStretchSeeds.
uint64_t seeds_demanded(const Floor& floor, uint64_t seeds);

struct MissedFloor {
  Floor floor;
  uint64_t first_seed;
  uint64_t last_seed;
  uint64_t reached;  // the number of seeds that reached the situation
  uint64_t demanded;
};
std::string describe(const MissedFloor& missed);

// Records which seeds reached each situation that has a required minimum coverage (a floor).
class Coverage {
 public:
  // Seeds may be added in any order. A later tally for a seed replaces the earlier tally.
  void add(uint64_t seed, const Tally& tally);
  // Returns, once each, the situations that too few seeds reached overall or in a range of seeds.
  std::vector<MissedFloor> missed_floors() const;

 private:
  std::map<uint64_t, std::vector<bool>> met_;  // for each seed, which of floors() it reached
};

struct BrokenCeiling {
  std::string_view figure;
  uint64_t reached;
  uint64_t allowed;
};

// Limits how often an oracle may give up and pass without checking. `tally` sums all seeds.
std::span<const FigureCeiling> ceilings();
std::vector<BrokenCeiling> above_ceilings(const Tally& tally, uint64_t seeds);

}  // namespace dogfs::sim
