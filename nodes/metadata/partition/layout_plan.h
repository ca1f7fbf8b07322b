#pragma once
// The groups of a cluster as the root group's leader sees them, where to split them, and who should
// lead them. member_plan.h chooses their members. Pure.

#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "core/namespace/api/slots.h"
#include "core/placement/sites.h"
#include "core/raft/types.h"
#include "nodes/metadata/partition/group_options.h"

namespace dogfs::nodes {

inline constexpr size_t kGroupVoters = 3;
inline constexpr size_t kGroupVotersMax = 5;

struct GroupLayout {
  struct Group {
    metadata::SlotRange slots;
    std::vector<raft::Member> voters;
    NodeId leader;
    std::set<NodeId> silent = {};
    uint64_t rows = 0;
    uint64_t load = 0;
    bool at_rest = false;  // it has a leader, and neither splits nor moves

    // Whether the group still has all servers, as inherited from the root group.
    bool is_wide() const { return voters.size() > kGroupVotersMax; }
  };
  std::vector<Group> groups;          // the root group first
  std::vector<raft::Member> servers;  // the root group's voters
  std::set<NodeId> silent;            // the servers that do not answer
  std::set<NodeId> keyless = {};      // servers that lack the master key, or were not asked yet
  std::set<NodeId> dead = {};         // unresponsive so long that their groups replace them
  placement::Sites sites = {};

  std::span<const Group> data_groups() const { return std::span(groups).subspan(1); }
  // The servers that are neither dead nor keyless, sorted.
  std::vector<raft::Member> usable() const;
};

std::vector<NodeId> node_ids(const std::vector<raft::Member>& members);

// The slot at which to split this group; nothing if it has only one.
std::optional<Slot> split_point(const GroupLayout& layout, const GroupLayout::Group& group);
// The next split on the way to `count` groups of equal size.
std::optional<Slot> split_towards(const GroupLayout& layout, size_t count);
// The slot at which a group should split because of its size or load, if any.
std::optional<Slot> split_due(const GroupLayout& layout, const GroupOptions& options);

// The new leaders of groups, so that the servers lead as evenly as their memberships allow.
std::map<GroupId, NodeId> handovers(const GroupLayout& layout);

}  // namespace dogfs::nodes
