#pragma once
// FaultTolerance: the failures that all groups of a cluster tolerate, for the plan of a change of
// members. A plain value, which the root group's leader computes from the groups' last status
// reports.

#include <cstddef>
#include <string>

namespace dogfs::nodes {

struct FaultTolerance {
  size_t losses = 0;       // how many arbitrary metadata servers may fail
  std::string limit = {};  // ", since group 1 has 3 voters"; empty if the root group is the limit
  std::string exposure = {};  // "group 1 stops if zone a fails"; may be empty
};

}  // namespace dogfs::nodes
