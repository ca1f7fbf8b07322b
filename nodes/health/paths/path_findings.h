#pragma once
// Findings about the network that data has to cross: dropped packets, gateways that reach no chunk
// server, and addresses that other machines cannot reach. Pure.

#include <optional>
#include <vector>

#include "nodes/health/health.h"

namespace dogfs::nodes {

// Whether the leader has live chunk servers, but this machine can exchange data with none.
bool reaches_no_chunk_server(const DataPaths& paths);

// Reports dropped large packets. Blames the caller's own link if all other machines are affected.
std::optional<Finding> large_packets_finding(const DataPaths& paths);

std::vector<Finding> path_findings(const GroupView& group, const ClusterStatus& status,
                                   const DataPaths& paths);

}  // namespace dogfs::nodes
