#include "core/proto/group_status.h"

#include <algorithm>

#include <fmt/format.h>

namespace dogfs::proto {

std::vector<std::string> GroupStatus::voter_names() const {
  std::vector<std::string> names;
  names.reserve(voters.size());
  for (const GroupVoter& voter : voters) names.push_back(voter.name);
  return names;
}

std::string GroupStatus::leader_name() const {
  if (!available) return "";
  const auto voter = std::ranges::find(voters, leader, &GroupVoter::node);
  // A leader that a move removes from the voters keeps leading until the move is committed.
  return voter == voters.end() ? fmt::format("node {}", leader.value) : voter->name;
}

bool GroupStatus::has_settled_voters(const std::vector<std::string>& servers) const {
  const auto names = [](const std::string& server, const GroupVoter& voter) {
    return server == voter.name || server == fmt::to_string(voter.node.value);
  };
  const auto is_named = [&](const GroupVoter& voter) {
    return std::ranges::any_of(servers, [&](const auto& server) { return names(server, voter); });
  };
  const auto votes = [&](const std::string& server) {
    return std::ranges::any_of(voters,
                               [&](const GroupVoter& voter) { return names(server, voter); });
  };
  return available && !moving && std::ranges::all_of(voters, is_named) &&
         std::ranges::all_of(servers, votes);
}

}  // namespace dogfs::proto
