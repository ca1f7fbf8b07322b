#pragma once
// Compares a mount that has lived through a run's faults and errors with a new mount. Whatever the
// old mount has cached or failed to write, both must show the same names, attributes and bytes.

#include <string>
#include <vector>

#include "sim/check/floors.h"
#include "sim/check/violation.h"
#include "sim/run/workloads/mounts/kernel.h"

namespace dogfs::sim::posix {

struct FreshViewParts {
  Env& env;
  nodes::Client& client;
  mount::MountOptions options;  // of the old mount
  Violations& violations;
  Tally& tally;
};

// Compares the trees below these paths, which have no slash in front. The old mount has no open
// file. Names that others change meanwhile, or that an outage hides, are not judged.
Task<> compare_with_fresh_mount(FreshViewParts parts, Kernel& old, std::vector<std::string> tops);

}  // namespace dogfs::sim::posix
