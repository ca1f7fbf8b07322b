#include "sim/check/groups/group_layout.h"

#include <algorithm>
#include <cstddef>

#include <fmt/format.h>

namespace dogfs::sim {
namespace {

constexpr size_t kCheckedVoters = 3;

std::string flaw_of_voters(const SeenLayout& layout, const std::set<NodeId>& voters) {
  if (voters.size() != kCheckedVoters) return fmt::format("has {} voters", voters.size());
  for (const NodeId voter : voters)
    if (!layout.running.contains(voter)) return fmt::format("keeps dead node {}", voter.value);
  for (const auto domain : {&SeenLayout::Server::zone, &SeenLayout::Server::machine}) {
    std::set<std::string> all;
    for (const auto& [node, server] : layout.running) all.insert(server.*domain);
    std::set<std::string> used;
    for (const NodeId voter : voters) {
      const std::string& name = layout.running.at(voter).*domain;
      if (!used.insert(name).second && all.size() >= kCheckedVoters)
        return "has its majority in " + name;
    }
  }
  return "";
}

bool share_a_server(const std::set<NodeId>& a, const std::set<NodeId>& b) {
  return std::ranges::any_of(a, [&](NodeId node) { return b.contains(node); });
}

}  // namespace

std::string find_layout_violation(const SeenLayout& layout) {
  for (const auto& [group, voters] : layout.voters)
    if (const std::string flaw = flaw_of_voters(layout, voters); !flaw.empty())
      return fmt::format("group {} {}", group.value, flaw);
  for (const auto& [link, middle] : layout.voters)
    for (const auto& [one, left] : layout.voters)
      for (const auto& [other, right] : layout.voters)
        if (share_a_server(left, middle) && share_a_server(middle, right) &&
            !share_a_server(left, right))
          return fmt::format("group {} lies across the servers of groups {} and {}", link.value,
                             one.value, other.value);
  return "";
}

}  // namespace dogfs::sim
