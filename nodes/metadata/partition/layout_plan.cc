#include "nodes/metadata/partition/layout_plan.h"

#include <algorithm>
#include <deque>
#include <ranges>
#include <span>
#include <utility>

namespace dogfs::nodes {
namespace {

using PlannedGroup = GroupLayout::Group;

constexpr size_t kAutomaticGroupsPerServer = 8;

// The root group is on every server. With many servers it keeps only slot 0, the cluster's own
// rows.
bool root_has_many_voters(const GroupLayout& layout) {
  return layout.servers.size() > kGroupVotersMax;
}

// The load of leading one group. A root group with only slot 0 counts half, for cluster-wide work.
constexpr size_t kWorkOfGroup = 2;

// Moves one leadership away from `busy`. The receiver may pass on a leadership of its own, and so
// forth, until a server is reached that still has less work than `busy` had.
bool move_leadership_away(NodeId busy, const GroupLayout& layout, std::map<NodeId, size_t>& work,
                          std::vector<PlannedGroup>& groups) {
  std::map<NodeId, PlannedGroup*> reached_by{{busy, nullptr}};
  for (std::deque<NodeId> ahead{busy}; !ahead.empty(); ahead.pop_front()) {
    NodeId server = ahead.front();
    if (work[server] + kWorkOfGroup < work[busy]) {
      while (server != busy) server = std::exchange(reached_by.at(server)->leader, server);
      return true;
    }
    for (PlannedGroup& group : std::span(groups).subspan(1)) {
      if (group.leader != server || !group.at_rest) continue;
      for (const raft::Member& voter : group.voters)
        if (!group.silent.contains(voter.node) && !layout.silent.contains(voter.node) &&
            !layout.keyless.contains(voter.node) && reached_by.emplace(voter.node, &group).second)
          ahead.push_back(voter.node);
    }
  }
  return false;
}

bool rebalance_one_leader(const GroupLayout& layout, std::vector<PlannedGroup>& groups) {
  std::map<NodeId, size_t> work;
  for (const raft::Member& server : layout.servers) work[server.node] = 0;
  for (const PlannedGroup& group : groups)
    if (group.leader) work[group.leader] += group.slots.size() > 1 ? kWorkOfGroup : 1;
  const size_t least = work.empty() ? 0 : std::ranges::min(work | std::views::values);
  for (const auto& [server, amount] : std::map(work))
    if (least + kWorkOfGroup < amount && move_leadership_away(server, layout, work, groups))
      return true;
  return false;
}

}  // namespace

std::vector<raft::Member> GroupLayout::usable() const {
  std::vector<raft::Member> out = servers;
  std::erase_if(out, [this](const raft::Member& server) {
    return dead.contains(server.node) || keyless.contains(server.node);
  });
  std::ranges::sort(out);
  return out;
}

std::vector<NodeId> node_ids(const std::vector<raft::Member>& members) {
  std::vector<NodeId> nodes;
  nodes.reserve(members.size());
  for (const raft::Member& member : members) nodes.push_back(member.node);
  return nodes;
}

std::optional<Slot> split_point(const GroupLayout& layout, const PlannedGroup& group) {
  if (group.slots.size() == 1) return std::nullopt;
  if (group.slots.first == 0 && root_has_many_voters(layout)) return Slot(1);
  return Slot(static_cast<uint16_t>(group.slots.first + group.slots.size() / 2));
}

std::optional<Slot> split_towards(const GroupLayout& layout, size_t count) {
  if (layout.groups.size() >= count) return std::nullopt;
  const bool wide = root_has_many_voters(layout);
  const size_t parts = wide ? count - 1 : count;
  std::set<uint32_t> points;
  if (wide) points.insert(1);
  for (size_t i = 1; i < parts; ++i)
    points.insert(static_cast<uint32_t>(i * metadata::kSlots / parts));
  const auto on_point = [&](const PlannedGroup& group) {
    return points.contains(group.slots.first);
  };
  const auto size = [](const PlannedGroup& group) { return group.slots.size(); };
  if (!std::ranges::all_of(layout.data_groups(), on_point))
    return split_point(layout, *std::ranges::max_element(layout.groups, {}, size));
  if (wide && layout.groups.front().slots.last > 0) return Slot(1);

  // Halve the group with the most split points, so that each row is copied few times.
  std::vector<uint32_t> most;
  for (const PlannedGroup& group : layout.groups) {
    std::vector<uint32_t> inside(points.upper_bound(group.slots.first),
                                 points.upper_bound(group.slots.last));
    if (inside.size() > most.size()) most = std::move(inside);
  }
  return Slot(static_cast<uint16_t>(most[most.size() / 2]));
}

std::optional<Slot> split_due(const GroupLayout& layout, const GroupOptions& options) {
  if (layout.groups.size() >= metadata::kGroupsMax) return std::nullopt;
  // More groups carry more load only while there are servers for them.
  const bool room =
      layout.groups.size() < kAutomaticGroupsPerServer * layout.servers.size() / kGroupVoters;
  for (const PlannedGroup& group : layout.groups) {
    const bool crowds_root =
        group.slots.first == 0 && root_has_many_voters(layout) && layout.groups.size() > 1;
    if (group.rows < options.split_rows && !(room && group.load >= options.split_load) &&
        !crowds_root)
      continue;
    // Small groups do not split: if one slot holds most of the rows, further splits gain nothing.
    if (group.slots.first != 0 && group.slots.size() < metadata::kSlots / metadata::kGroupsMax * 2)
      continue;
    if (const auto at = split_point(layout, group)) return at;
  }
  return std::nullopt;
}

std::map<GroupId, NodeId> handovers(const GroupLayout& layout) {
  std::vector<PlannedGroup> groups = layout.groups;
  while (rebalance_one_leader(layout, groups)) {
  }
  std::map<GroupId, NodeId> out;
  for (size_t i = 0; i < groups.size(); ++i)
    if (groups[i].leader != layout.groups[i].leader)
      out[groups[i].slots.group()] = groups[i].leader;
  return out;
}

}  // namespace dogfs::nodes
