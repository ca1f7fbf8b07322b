// Tests the plan that spreads the leadership of metadata groups over the servers.
#include "nodes/metadata/partition/layout_plan.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

// Builds a layout from voter lists, each with its leader first. The root group owns only slot 0.
GroupLayout layout_with(uint32_t servers, uint32_t root_leader,
                        const std::vector<std::vector<uint32_t>>& groups) {
  GroupLayout layout{.groups = {}, .servers = {}, .silent = {}};
  for (uint32_t node = 1; node <= servers; ++node)
    layout.servers.push_back({NodeId(node), StoreId(node)});
  GroupLayout::Group& root = layout.groups.emplace_back();
  root.slots = {0, 0};
  root.leader = NodeId(root_leader);
  for (const std::vector<uint32_t>& nodes : groups) {
    const auto first = static_cast<uint16_t>(10 * layout.groups.size());
    GroupLayout::Group& group = layout.groups.emplace_back();
    group.slots = {first, static_cast<uint16_t>(first + 9)};
    group.leader = NodeId(nodes.front());
    group.at_rest = true;
    for (const uint32_t node : nodes) group.voters.push_back({NodeId(node), StoreId(node)});
  }
  return layout;
}

using Handovers = std::map<GroupId, NodeId>;

TEST_CASE("a group is passed on through a busy server to one that leads none") {
  GroupLayout layout = layout_with(4, 4, {{1, 2}, {1, 4}, {2, 3}, {4, 1}});
  CHECK((handovers(layout) == Handovers{{GroupId(10), NodeId(2)}, {GroupId(30), NodeId(3)}}));
  layout.silent.emplace(3);
  CHECK(handovers(layout).empty());
}

TEST_CASE("the leader of the root group is not the server that leads one group more") {
  CHECK((handovers(layout_with(2, 1, {{1, 2}, {1, 2}, {2, 1}})) ==
         Handovers{{GroupId(10), NodeId(2)}}));
  CHECK(handovers(layout_with(2, 1, {{2, 1}, {1, 2}, {2, 1}})).empty());
}

}  // namespace
}  // namespace dogfs::nodes
