#pragma once
// Checks the order of repairs from the committed log alone. Each repair of a block builds on the
// previous repair, and the blocks most at risk come first. Pure functions, for the end of a
// simulated or real run.

#include <vector>

#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// Reports kInvariants if a repair was accepted that did not know of an earlier repair of its block.
// Its shards carry an outdated placement version, so they could be deleted as orphans.
void check_repair_placements(const std::vector<CommittedCommand>& commands, Violations& violations);

// Checks that no block with spare redundancy is repaired while a readable block with none has a
// shard known to be lost. That holds only if no repair is in flight when the shards are lost, and
// none fails; so a scenario must opt in. Also reports kRedundancy if either kind of block was never
// repaired, since the run then proves nothing.
void check_repair_order(const std::vector<CommittedCommand>& commands, Violations& violations);

}  // namespace dogfs::sim
