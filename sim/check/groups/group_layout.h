#pragma once
// The oracle group_layout: checks which servers hold the metadata groups of a settled cluster. It
// shares no code with the product's plan.

#include <map>
#include <set>
#include <string>

#include "core/base/ids.h"

namespace dogfs::sim {

struct SeenLayout {
  struct Server {
    std::string machine;
    std::string zone;
  };
  std::map<NodeId, Server> running;
  std::map<GroupId, std::set<NodeId>> voters;  // for every metadata group except the root group
};

// Describes the first broken rule, or returns "". Each group has three running voters. They are in
// different zones, and on different machines, if three of those are up. Groups use few sets of
// servers: two groups that each share a server with a third group also share one with each other.
std::string find_layout_violation(const SeenLayout& layout);

}  // namespace dogfs::sim
