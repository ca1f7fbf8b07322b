#pragma once
// Checks before `dogfs cluster down` that stopping the servers will not lose the master encryption
// key. The check blocks, and changes nothing.

#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

// kPrecondition: the master key is only in the memory of running servers. Needs no leader.
// Unreachable servers do not fail the check.
Result<void> check_master_key_is_saved(const LocalCluster& cluster);

}  // namespace dogfs::tool
