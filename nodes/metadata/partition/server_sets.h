#pragma once
// The few fixed sets of three servers on which groups are placed. Pure.
//
// The usable servers form as many disjoint *cells* as the zones and machines allow. A cell has
// three servers, and takes in those that are left over. The sets are the triples within a cell that
// are spread as well as any. So two failures stop a group only if they meet in one cell, and the
// groups of a leader send their entries to the same few peers.

#include <vector>

#include "core/raft/types.h"
#include "nodes/metadata/partition/layout_plan.h"

namespace dogfs::nodes {

using ServerSets = std::vector<std::vector<raft::Member>>;  // the members of each set are sorted

// Chooses the triples of servers on which groups are placed, and keeps servers that share groups
// together. Empty with fewer than three usable servers. Takes cubic time in the number of servers.
ServerSets choose_sets(const GroupLayout& layout);

}  // namespace dogfs::nodes
