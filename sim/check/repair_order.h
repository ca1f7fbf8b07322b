#pragma once
// The order of repairs, by the committed log: no block with a margin is repaired while a readable
// block without one has a shard that is known to be lost. That holds only where no repair is under
// way when the shards are lost, and none fails; so a scenario has to ask for it.

#include <vector>

#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// kRedundancy, too, when blocks of one of the two kinds were never repaired: nothing was shown.
void check_repair_order(const std::vector<CommittedCommand>& commands, Violations& violations);

}  // namespace dogfs::sim
