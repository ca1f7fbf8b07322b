#pragma once
// Which members each group should have: spread over zones and machines, on the fixed sets of
// server_sets.h, and evenly. Pure; the GroupBalancer carries the moves out.

#include <cstddef>
#include <optional>
#include <vector>

#include "core/raft/types.h"
#include "nodes/metadata/partition/layout_plan.h"
#include "nodes/metadata/partition/server_sets.h"

namespace dogfs::nodes {

struct GroupMove {
  GroupId group;
  std::vector<raft::Member> voters;  // the group's new voters, sorted
};

// Plans the required moves. Shrinks each group that still has all servers to one of `sets`.
// Replaces members that left the root group or are dead, and keeps the other members. A dead member
// stays unless a usable server that answers can take its place, and a majority of the new voters
// answers.
std::vector<GroupMove> needed_moves(const GroupLayout& layout, const ServerSets& sets);

// The next automatic move of a group. The goals, in order: no group has its majority in one zone or
// machine; groups of three are on one of `sets`; all servers hold equally many groups. The moves
// converge as long as `sets` stays the same.
std::optional<GroupMove> improving_move(const GroupLayout& layout, const ServerSets& sets);

// The layout once the root group has these voters, and the groups have followed.
GroupLayout layout_after(GroupLayout layout, std::vector<raft::Member> servers);

}  // namespace dogfs::nodes
