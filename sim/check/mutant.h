#pragma once
// Mutant: how the simulator hunts a deliberate bug: the fault that the bug needs, and the oracles
// that must find it. The bug's site describes the bug (core/base/mutation.h).
// sim/run/runner/mutants.h lists all mutants.

#include <string_view>
#include <vector>

#include "sim/check/violation.h"

namespace dogfs::sim {

struct Mutant {
  std::string_view id;
  std::vector<Oracle> oracles;  // one of them must be among those that fire
  std::string_view needs;       // the figure of the tally that shows that its fault came; "" none
  bool staged = false;          // for scenarios that catch it: drawn runs are too small
};

}  // namespace dogfs::sim
