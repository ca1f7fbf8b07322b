#include "nodes/transport/members/known_members.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace dogfs::nodes {

KnownMembers::KnownMembers(std::vector<Address> given, SavedMembers saved)
    : given_(std::move(given)), saved_(std::move(saved)), preferred_(given_) {
  CHECK(!given_.empty());
}

std::vector<Address> KnownMembers::all() const {
  std::vector<Address> servers = preferred_;
  servers.insert(servers.end(), others_.begin(), others_.end());
  return servers;
}

void KnownMembers::learn(ClusterId cluster, std::vector<Address> members,
                         const std::optional<Address>& teller) {
  if (members.size() > kLearnedMax) members.resize(kLearnedMax);
  if (members.empty() || members == learned_) return;
  const auto is_alias = [&](const Address& server) {
    return std::ranges::count(given_, server) > 0 && std::ranges::count(members, server) == 0 &&
           std::ranges::count(learned_, server) == 0;
  };
  // A caller that reaches one member by another address may reach the others only in that way, too.
  const bool uses_aliases = teller && is_alias(*teller);
  std::erase_if(preferred_,
                [&](const Address& server) { return !uses_aliases || !is_alias(server); });
  preferred_.insert(preferred_.end(), members.begin(), members.end());
  learned_ = std::move(members);
  others_.clear();
  add_others(given_);
  if (saved_.save && (!saved_.cluster || saved_.cluster == cluster)) saved_.save(learned_);
}

void KnownMembers::use_saved(ClusterId cluster) {
  if (learned_.empty() && cluster == saved_.cluster) add_others(saved_.servers);
}

void KnownMembers::add_others(const std::vector<Address>& servers) {
  for (const Address& server : servers)
    if (std::ranges::count(preferred_, server) == 0 && std::ranges::count(others_, server) == 0)
      others_.push_back(server);
}

}  // namespace dogfs::nodes
