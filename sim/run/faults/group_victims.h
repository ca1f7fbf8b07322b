#pragma once
// Which servers a fault means when it names a metadata group. Pure: the simulator and the staging
// of real servers each say who leads and who votes.

#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"

namespace dogfs::sim {

// Hosts by name.
struct GroupServers {
  std::string leader;  // empty: none is known
  std::vector<std::string> voters;
};

// "group:leader": the leader of any group. "group-2": that of the second. "group:majority": just
// over half of the voters of the last. `groups` is in the order of slots. Empty: there is none.
std::vector<std::string> group_victims(std::string_view role,
                                       const std::vector<GroupServers>& groups, Random& random);

}  // namespace dogfs::sim
