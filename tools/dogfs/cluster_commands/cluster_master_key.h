#pragma once
// The question that `dogfs cluster down` asks first: would the master key outlast the servers? It
// blocks, and changes nothing.

#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

// kPrecondition: the master key is only in the memory of running servers. Needs no leader. Servers
// that cannot be asked do not keep the cluster up.
Result<void> check_master_key_is_saved(const LocalCluster& cluster);

}  // namespace dogfs::tool
