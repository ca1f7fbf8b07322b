#pragma once
// The oracle of a new leader's conversions, for a cluster of one metadata group: no leader works
// for a conversion that had ended before its term. The next conversion would hide the harm, so this
// oracle reads the log and not the final files.

#include "sim/check/groups/merged_log.h"
#include "sim/run/cluster/raft_watch.h"

namespace dogfs::sim {

void check_ended_conversions(const MergedLog& log, const RaftWatch& watch, Violations& violations);

}  // namespace dogfs::sim
