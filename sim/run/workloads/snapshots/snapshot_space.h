#pragma once
// The oracle of the snapshots' space. It stores files of known sizes, and changes, compacts and
// converts them beside snapshots. The listed sizes and the stored blocks must match its own count.

#include <string>

#include "sim/run/workloads/snapshots/snapshot_reads.h"
#include "sim/run/workloads/workload.h"

namespace dogfs::sim {

// Whether the cluster has all its chunk servers, and compacts blocks within seconds.
bool can_check_snapshot_space(const RunContext& run);

// Runs after the faults, in a cluster without snapshots. It leaves its files below `top`, and its
// snapshots. An error means that a call failed, and is no violation.
Task<Result<void>> check_snapshot_space(OperatorClients desk, RunContext run, std::string top);

}  // namespace dogfs::sim
