#include "nodes/health/damage.h"

#include <string>
#include <vector>

#include <fmt/ranges.h>

#include "nodes/client/group_admin.h"

namespace dogfs::nodes {

std::optional<Finding> metadata_damage_finding(const GroupView& group) {
  std::vector<std::string> damaged;
  for (const GroupMember& member : group.members)
    if (member.damage && member.damage->unrepaired)
      damaged.push_back(fmt::format("{} ({})", member.name, member.damage->reason));
  if (damaged.empty()) return std::nullopt;
  return Finding{"METADATA_DAMAGED", false,
                 fmt::format("damaged metadata on disk: {}", fmt::join(damaged, ", ")),
                 "do not restart these servers while they repair the files from memory. If this "
                 "warning stays, free space on their disks, or replace the disks one at a time"};
}

}  // namespace dogfs::nodes
