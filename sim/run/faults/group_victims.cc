#include "sim/run/faults/group_victims.h"

#include <charconv>

namespace dogfs::sim {

std::vector<std::string> group_victims(std::string_view role,
                                       const std::vector<GroupServers>& groups, Random& random) {
  if (groups.empty()) return {};
  if (role == "group:majority") {
    std::vector<std::string> voters = groups.back().voters;
    if (!voters.empty()) voters.resize(voters.size() / 2 + 1);
    return voters;
  }
  size_t number = 0;
  if (role == "group:leader") {
    number = random.between(1, groups.size());
  } else {
    role.remove_prefix(role.find('-') + 1);
    std::from_chars(role.data(), role.data() + role.size(), number);
  }
  if (number == 0 || number > groups.size() || groups[number - 1].leader.empty()) return {};
  return {groups[number - 1].leader};
}

}  // namespace dogfs::sim
