#pragma once
// Disturbances to measure on a cluster of several metadata groups, once it has the files of
// group_work.h: the death of a leader, a split and a restart. Each call blocks and reports one
// line.

#include "core/base/error.h"

namespace dogfs::tool {

class GroupedCluster;
class Output;

// Kills a leader under load, and starts it again afterwards. The load goes on for `seconds`.
Result<void> measure_group_failover(Output& output, GroupedCluster& cluster, double seconds);
// Adds one group under load, which goes on for `seconds` after the split.
Result<void> measure_group_split(Output& output, GroupedCluster& cluster, double seconds);
// Measures catch-up: kills a server, writes to every metadata group, and restarts the server.
Result<void> measure_group_restart(Output& output, GroupedCluster& cluster);

}  // namespace dogfs::tool
