#pragma once
// Splits a running local cluster's metadata into Raft groups, and waits for them. Each call blocks,
// for a bounded time. After an error the servers stay up, with the groups that they have by then.

#include <optional>

#include "core/base/error.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

// Splits the metadata into `groups` groups, and waits until each has moved to its final servers.
Result<void> partition_cluster(const LocalCluster& cluster, uint32_t groups);

// Waits until every group has a leader. kPrecondition when there are not `expected` groups.
Result<void> await_cluster_groups(const LocalCluster& cluster, std::optional<uint32_t> expected);

}  // namespace dogfs::tool
