#pragma once
// The oracle of a recoding's margin: the new generation of a block survives as many further losses
// as the old generation did, as far as its storage policy can. Pure.

#include "core/namespace/store/tables.h"
#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// `tables` belong to the group that has just applied the command. Reports kDurability.
void check_recoding_margin(const CommittedCommand& committed, const metadata::Tables& tables,
                           Violations& violations);

}  // namespace dogfs::sim
