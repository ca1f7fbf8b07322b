#pragma once
// Mutant: a bug that can be planted (MUTANT("...") in product code, -DDOGFS_MUTANTS=ON), with the
// situation in which it matters and the oracles that must find it. sim/run/runner/mutants.h lists
// all mutants.

#include <string_view>
#include <vector>

#include "sim/check/violation.h"

namespace dogfs::sim {

struct Mutant {
  std::string_view id;
  std::string_view what;
  std::vector<Oracle> oracles;  // one of them must be among those that fire
  std::string_view needs;       // the figure of the tally that shows that its fault came; "" none
  bool staged = false;          // for scenarios that catch it: drawn runs are too small
};

}  // namespace dogfs::sim
