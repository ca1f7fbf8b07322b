#pragma once
// Findings about the network that data has to cross: dropped packets, gateways that reach no chunk
// server, and addresses that other machines cannot reach. Pure.

#include <optional>
#include <vector>

#include "nodes/health/health.h"

namespace dogfs::nodes {

// The leader hears chunk servers, and data can pass to none of them.
bool reaches_no_chunk_server(const DataPaths& paths);

// Names the servers, or the caller's own link if all other machines look alike.
std::optional<Finding> large_packets_finding(const DataPaths& paths);

std::vector<Finding> path_findings(const GroupView& group, const ClusterStatus& status,
                                   const DataPaths& paths);

}  // namespace dogfs::nodes
