#include "nodes/health/metadata_stop.h"

#include <algorithm>

#include "nodes/client/group_admin.h"

namespace dogfs::nodes {
namespace {

Result<void> check_group_goes_on(const GroupView& group, const std::string& name,
                                 const std::vector<NodeId>& voters,
                                 const std::set<NodeId>& stopping) {
  const KeyInventory& keys = group.master_keys;
  std::vector<NodeId> left;
  for (const GroupMember& member : group.members) {
    const KeyHolder* asked = keys.find(member.node);
    const bool runs =
        member.heard && asked != nullptr && (asked->answers || asked->earlier_release);
    if (runs && std::ranges::count(voters, member.node) > 0 && !stopping.contains(member.node))
      left.push_back(member.node);
  }
  if (left.size() <= voters.size() / 2)
    return fail(Code::kPrecondition,
                "{} would have {} of {} voters, which is no majority; stop fewer servers at a "
                "time, once dogfs status says healthy",
                name, left.size(), voters.size());
  const auto lacks = [&](NodeId node) { return keys.lacks(node); };
  const auto holds = [&](NodeId node) { return keys.holds(node); };
  if (!std::ranges::all_of(left, lacks) || std::ranges::none_of(voters, holds)) return {};
  return fail(Code::kPrecondition,
              "encrypted files could not be read, because the other servers of {} lack master key "
              "{:016x}; give them the key first",
              name, keys.needed);
}

}  // namespace

Result<void> check_metadata_stop(const GroupView& group, const std::set<NodeId>& stopping) {
  const KeyInventory& keys = group.master_keys;
  const KeyHolder* leader = keys.find(group.leader);
  if (leader == nullptr || !(leader->current || leader->earlier_release) || !group.settled() ||
      std::ranges::any_of(group.groups,
                          [](const GroupSummary& one) { return one.moving && one.available; }))
    return fail(Code::kPrecondition,
                "the metadata servers are changing their leader or members; ask again shortly");
  TRY_VOID(keys.check_outlasts_stop(stopping));
  std::vector<NodeId> voters;
  for (const GroupMember& member : group.members)
    if (member.part == "voter") voters.push_back(member.node);
  TRY_VOID(check_group_goes_on(group, "the metadata", voters, stopping));
  for (const GroupSummary& other : group.groups) {
    voters.clear();
    for (const proto::GroupVoter& voter : other.voters) voters.push_back(voter.node);
    TRY_VOID(
        check_group_goes_on(group, fmt::format("metadata group {}", other.id), voters, stopping));
  }
  return {};
}

}  // namespace dogfs::nodes
