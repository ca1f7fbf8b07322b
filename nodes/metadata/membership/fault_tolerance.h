#pragma once
// FaultTolerance: the failures that all groups of a cluster tolerate, for the plan of a change of
// members. A plain value, which the root group's leader computes from the groups' last status
// reports.

#include <cstddef>
#include <string>

namespace dogfs::nodes {

struct FaultTolerance {
  size_t losses = 0;  // how many arbitrary metadata servers may fail
  // For messages: ", since group 1 has 3 voters". Empty if the root group limits `losses`.
  std::string limit = {};
  std::string exposure = {};  // a warning such as "group 1 stops if zone a fails", or empty
};

}  // namespace dogfs::nodes
