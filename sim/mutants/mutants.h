#pragma once
// Mutant: a deliberate bug of the catalogue (README.md), with the fault that it needs and the
// oracles that must find it. Every build has this table; only the preset `mutants` has the bugs.

#include <string_view>
#include <vector>

#include "sim/check/violation.h"

namespace dogfs::sim {

struct Mutant {
  std::string_view id;
  std::vector<Oracle> oracles;  // one of them must be among those that fire
  std::string_view needs;       // the figure of the tally that shows that its fault came; "" none
  bool staged = false;          // for scenarios that catch it: randomised runs are too small
  std::string_view bug = "";
};

// The mutants that the simulator hunts, in the order of their numbers.
const std::vector<Mutant>& mutants();
// It must be killed by the first seed; otherwise the job that looks for bugs runs nothing.
const Mutant& canary();

}  // namespace dogfs::sim
