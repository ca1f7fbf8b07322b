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

using ServerSets = std::vector<std::vector<raft::Member>>;  // each is sorted

// Servers that share groups now stay together where they can. Empty with fewer than three usable
// servers. The time is cubic in the number of servers.
ServerSets choose_sets(const GroupLayout& layout);

}  // namespace dogfs::nodes
