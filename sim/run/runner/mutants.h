#pragma once
// The bugs that can be planted (MUTANT("...") in product code, -DDOGFS_MUTANTS=ON), with what must
// happen for each to matter and which oracles are meant for it. `dogfs sim mutants` plants one at a
// time: a simulator that does not find them finds nothing.

#include <vector>

#include "sim/check/mutant.h"

namespace dogfs::sim {

const std::vector<Mutant>& mutants();
// It must be killed by the first seed; otherwise the job that looks for bugs runs nothing.
const Mutant& canary();

}  // namespace dogfs::sim
