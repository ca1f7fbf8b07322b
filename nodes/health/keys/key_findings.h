#pragma once
// Findings about keys and identities: a leader that cannot sign, chunk servers that refuse its
// capabilities, servers that are locked out, and addresses that lead to another server. Pure.

#include <set>
#include <string>
#include <vector>

#include "nodes/health/health.h"

namespace dogfs::nodes {

struct KeyFindings {
  std::vector<Finding> all;
  // The names of the servers whose silence these findings explain. No other finding may blame the
  // network for them, or advise a mere restart.
  std::set<std::string> explained;
};

KeyFindings key_findings(const GroupView& group, const ClusterStatus& status,
                         const DataPaths& paths);

}  // namespace dogfs::nodes
