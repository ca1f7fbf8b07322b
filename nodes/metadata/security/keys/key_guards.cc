#include "nodes/metadata/security/keys/key_guards.h"

#include <algorithm>

namespace dogfs::nodes {

Result<void> check_has_key(const KeyInventory& census, NodeId node) {
  if (!census.lacks(node)) return {};
  return fail(Code::kPrecondition,
              "{} lacks master key {:016x}, and could not serve encrypted files; give it the key "
              "first (--master-key-file)",
              census.find(node)->name, census.needed);
}

Result<void> check_key_stays(const KeyInventory& census, const raft::MemberChange& change,
                             const std::vector<raft::Member>& voters) {
  const KeyHolder* leaver = census.find(change.remove.node);
  if (census.needed == 0 || leaver == nullptr || census.lacks(leaver->node)) return {};
  TRY_VOID(check_has_key(census, change.add.node));
  const auto keeps_key = [&](const raft::Member& voter) {
    const KeyHolder* holder = census.find(voter.node);
    return census.holding(voter.node) == KeyHolding::kStored ||
           (holder != nullptr && holder->earlier_release);
  };
  if (std::ranges::any_of(voters, keeps_key)) return {};
  return fail(Code::kPrecondition,
              "{} may have the last copy of master key {:016x}: no server that stays finds it in "
              "its file or command. Give them the key first; dogfs status says how",
              leaver->name, census.needed);
}

Result<void> check_key_of_move(const KeyInventory& census, const std::vector<raft::Member>& from,
                               const std::vector<raft::Member>& to) {
  const auto lacks = [&](const raft::Member& voter) { return census.lacks(voter.node); };
  const auto holds = [&](const raft::Member& voter) { return census.holds(voter.node); };
  const auto keyless = std::ranges::find_if(to, lacks);
  if (keyless == to.end() || std::ranges::count_if(to, holds) >= std::ranges::count_if(from, holds))
    return {};
  return check_has_key(census, keyless->node);
}

}  // namespace dogfs::nodes
