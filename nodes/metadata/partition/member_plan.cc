#include "nodes/metadata/partition/member_plan.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <tuple>
#include <utility>

namespace dogfs::nodes {
namespace {

class MemberPlan {
 public:
  using Group = GroupLayout::Group;
  using Voters = std::vector<raft::Member>;

  MemberPlan(const GroupLayout& layout, const ServerSets& sets)
      : layout_(layout), sets_(sets), usable_(layout.usable()) {
    size_t replicas = 0;
    for (const Group& group : layout.data_groups()) {
      replicas += group.is_wide() ? kGroupVoters : group.voters.size();
      if (!group.is_wide()) count(group.voters, 1);
    }
    share_ =
        static_cast<int64_t>((replicas + usable_.size() - 1) / std::max<size_t>(usable_.size(), 1));
  }

  // Returns the group's new voters if it must move, and counts that move as made.
  std::optional<Voters> required_voters(const Group& group) {
    if (!group.leader) return std::nullopt;
    if (!group.is_wide()) count(group.voters, -1);
    Voters voters = group.is_wide() ? narrowed_voters(group) : with_replaced_directories(group);
    count(voters, 1);
    if (std::ranges::is_permutation(voters, group.voters)) return std::nullopt;
    return voters;
  }

  std::optional<Voters> spread_voters(const Group& group) {
    if (!is_exposed(group.voters)) return std::nullopt;
    if (group.voters.size() > kGroupVoters && usable_.size() >= group.voters.size()) {
      Voters voters = filled_voters({}, group.voters.size(), usable_, group);
      if (!is_exposed(voters)) return voters;
    }
    return nearest_set(group);
  }

  std::optional<Voters> gathered_voters(const Group& group) {
    const auto holds = [&](const Voters& set) {
      return std::ranges::is_permutation(set, group.voters);
    };
    if (group.voters.size() != kGroupVoters || std::ranges::any_of(sets_, holds))
      return std::nullopt;
    return nearest_set(group);
  }

  // The move that lowers the sum of the squares of the servers' replicas most.
  std::optional<GroupMove> best_balancing_move() {
    std::optional<GroupMove> best;
    int64_t most = 0;
    for (const Group& group : layout_.data_groups()) {
      count(group.voters, -1);
      const bool on_sets = group.voters.size() == kGroupVoters;
      const ServerSets swapped = on_sets ? ServerSets() : swap_candidates(group);
      for (const Voters& voters : on_sets ? sets_ : swapped) {
        const int64_t gain = load(group.voters) - load(voters);
        if (gain <= most) continue;
        most = gain;
        best = GroupMove{group.slots.group(), voters};
      }
      count(group.voters, 1);
    }
    return best;
  }

 private:
  static bool has(const Voters& voters, NodeId node) {
    return std::ranges::count(voters, node, &raft::Member::node) > 0;
  }
  void count(const Voters& voters, int64_t change) {
    for (const raft::Member& voter : voters) replicas_[voter.node] += change;
  }
  int64_t load(const Voters& voters) {
    int64_t sum = 0;
    for (const raft::Member& voter : voters) sum += replicas_[voter.node];
    return sum;
  }
  bool is_unresponsive(const raft::Member& server) const {
    return layout_.silent.contains(server.node);
  }
  bool is_exposed(const Voters& voters) const {
    const auto exposure = layout_.sites.find_quorum_risk(node_ids(voters), node_ids(usable_));
    return exposure && exposure->avoidable;
  }

  // Picks a set of responsive servers that has capacity and needs the fewest new replicas.
  std::optional<Voters> nearest_set(const Group& group) {
    if (!group.is_wide()) count(group.voters, -1);
    const auto cost = [&](const Voters& set) {
      const auto is_full = [&](const raft::Member& one) { return replicas_[one.node] >= share_; };
      const auto is_new = [&](const raft::Member& one) { return !has(group.voters, one.node); };
      return std::tuple(std::ranges::any_of(set, is_full), std::ranges::count_if(set, is_new),
                        load(set));
    };
    std::optional<Voters> best;
    for (const Voters& set : sets_)
      if (std::ranges::none_of(set,
                               [&](const raft::Member& one) { return is_unresponsive(one); }) &&
          (!best || cost(set) < cost(*best)))
        best = set;
    if (!group.is_wide()) count(group.voters, 1);
    return best;
  }

  Voters narrowed_voters(const Group& group) {
    if (auto set = nearest_set(group)) return *std::move(set);
    return filled_voters({}, std::min(kGroupVoters, layout_.servers.size()), layout_.servers,
                         group);
  }

  // The group's voters, updated for servers that have rejoined with a new data directory.
  Voters with_replaced_directories(const Group& group) {
    Voters voters;
    for (const raft::Member& server : layout_.servers)
      if (has(group.voters, server.node)) voters.push_back(server);
    const size_t wanted =
        std::min(std::max(group.voters.size(), kGroupVoters), layout_.servers.size());
    voters = filled_voters(std::move(voters), wanted, layout_.servers, group);
    return layout_.dead.empty() ? voters : without_dead(voters, group);
  }

  // Replaces dead voters. Both the root group's leader and the group's own must have lost contact.
  Voters without_dead(const Voters& before, const Group& group) {
    Voters spare = usable_;
    std::erase_if(spare,
                  [&](const auto& one) { return is_unresponsive(one) || has(before, one.node); });
    Voters voters;
    size_t places = 0;
    for (const raft::Member& voter : before) {
      const bool dead = layout_.dead.contains(voter.node) && group.silent.contains(voter.node);
      if (dead && places < spare.size())
        ++places;
      else
        voters.push_back(voter);
    }
    voters = filled_voters(std::move(voters), before.size(), spare, group);
    const auto heard = std::ranges::count_if(voters, [&](const raft::Member& voter) {
      return !is_unresponsive(voter) && !group.silent.contains(voter.node);
    });
    return static_cast<size_t>(heard) > voters.size() / 2 ? voters : before;
  }

  // Adds the best of `candidates`, one by one. Precondition: there are enough of them.
  Voters filled_voters(Voters voters, size_t size, Voters candidates, const Group& group) {
    while (voters.size() < size) {
      std::erase_if(candidates, [&](const raft::Member& one) { return has(voters, one.node); });
      voters.push_back(*std::ranges::min_element(candidates, {}, [&](const raft::Member& one) {
        return std::tuple(is_unresponsive(one), layout_.keyless.contains(one.node),
                          neighbours(one, voters), !has(group.voters, one.node),
                          !share_a_set(one, voters), replicas_[one.node], one);
      }));
    }
    std::ranges::sort(voters);
    return voters;
  }

  // How many of the voters are in the server's zone, and how many on its machine.
  std::pair<size_t, size_t> neighbours(const raft::Member& server, const Voters& voters) const {
    const placement::ServerLocation site = layout_.sites.of(server.node);
    std::pair<size_t, size_t> near;
    for (const raft::Member& voter : voters) {
      const placement::ServerLocation other = layout_.sites.of(voter.node);
      near.first += other.zone == site.zone ? 1 : 0;
      near.second += other == site ? 1 : 0;
    }
    return near;
  }

  bool share_a_set(const raft::Member& server, const Voters& voters) const {
    return std::ranges::any_of(sets_, [&](const Voters& set) {
      return has(set, server.node) &&
             std::ranges::all_of(voters, [&](const auto& voter) { return has(set, voter.node); });
    });
  }

  // The voter sets that replace the busiest member of a group of four or five with another server.
  ServerSets swap_candidates(const Group& group) {
    ServerSets out;
    if (group.voters.size() < kGroupVoters) return out;
    const raft::Member busiest = std::ranges::max(
        group.voters, {}, [&](const raft::Member& voter) { return replicas_[voter.node]; });
    for (const raft::Member& server : usable_) {
      if (has(group.voters, server.node) || replicas_[server.node] >= replicas_[busiest.node])
        continue;
      Voters voters = group.voters;
      std::ranges::replace(voters, busiest, server);
      std::ranges::sort(voters);
      if (!is_exposed(voters)) out.push_back(std::move(voters));
    }
    return out;
  }

  const GroupLayout& layout_;
  const ServerSets& sets_;
  Voters usable_;
  std::map<NodeId, int64_t> replicas_;  // per server, without the groups that are on all servers
  int64_t share_ = 0;                   // the replicas per server in an even spread, rounded up
};

}  // namespace

std::vector<GroupMove> needed_moves(const GroupLayout& layout, const ServerSets& sets) {
  MemberPlan plan(layout, sets);
  std::vector<GroupMove> moves;
  for (const GroupLayout::Group& group : layout.data_groups())
    if (auto voters = plan.required_voters(group))
      moves.push_back({group.slots.group(), *std::move(voters)});
  return moves;
}

std::optional<GroupMove> improving_move(const GroupLayout& layout, const ServerSets& sets) {
  MemberPlan plan(layout, sets);
  for (const auto step : {&MemberPlan::spread_voters, &MemberPlan::gathered_voters})
    for (const GroupLayout::Group& group : layout.data_groups())
      if (auto voters = (plan.*step)(group))
        return GroupMove{group.slots.group(), *std::move(voters)};
  return plan.best_balancing_move();
}

GroupLayout layout_after(GroupLayout layout, std::vector<raft::Member> servers) {
  layout.groups.front().voters = servers;
  layout.servers = std::move(servers);
  for (const GroupMove& move : needed_moves(layout, choose_sets(layout)))
    for (GroupLayout::Group& group : layout.groups)
      if (group.slots.group() == move.group) group.voters = move.voters;
  return layout;
}

}  // namespace dogfs::nodes
