#pragma once
// Checks that re-encoding a block does not weaken it: the new shards must tolerate as many further
// losses as the old shards did, up to what the new storage policy allows. Pure.

#include "core/namespace/store/tables.h"
#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// `tables` belong to the group that has just applied the command. Reports kDurability.
void check_recoding_margin(const CommittedCommand& committed, const metadata::Tables& tables,
                           Violations& violations);

}  // namespace dogfs::sim
