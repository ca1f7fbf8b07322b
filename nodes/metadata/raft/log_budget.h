#pragma once
// One budget of memory for the Raft logs of all groups on a server (README.md, "The logs' memory").
// No state of its own; one thread.

#include <cstdint>

#include "nodes/metadata/raft/hosted_groups.h"

namespace dogfs::nodes {

// The bytes of all entries that the groups hold in memory.
uint64_t bytes_of_logs(const HostedGroups& groups);

// If the logs exceed the budget, begins to shorten the longest ones. Call it periodically.
void keep_logs_within(HostedGroups& groups, uint64_t budget_bytes);

}  // namespace dogfs::nodes
