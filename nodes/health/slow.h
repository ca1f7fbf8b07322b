#pragma once
// Findings about slow chunk servers and slow disks, each with its latency and that of its peers.
// Pure.

#include <vector>

#include "nodes/health/health.h"

namespace dogfs::nodes {

// Whether the server answers and is marked slow. An unresponsive server gets other findings.
bool is_slow(const GroupView& group, const placement::Node& node);

std::vector<Finding> slow_findings(const GroupView& group, const ClusterStatus& status);

}  // namespace dogfs::nodes
