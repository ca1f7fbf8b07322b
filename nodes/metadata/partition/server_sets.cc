#include "nodes/metadata/partition/server_sets.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <string>
#include <utility>

namespace dogfs::nodes {
namespace {

// Partitions the servers into cells (server_sets.h). It names each by its index in the sorted list.
class CellPlan {
 public:
  explicit CellPlan(const GroupLayout& layout) : servers_(layout.usable()) {
    for (const raft::Member& server : servers_) sites_.push_back(layout.sites.of(server.node));
    const placement::Sites::Count all = layout.sites.count(node_ids(servers_));
    zone_max_ = kGroupVoters + 1 - std::min(all.zones, kGroupVoters);
    machine_max_ = kGroupVoters + 1 - std::min(all.machines, kGroupVoters);
    for (const GroupLayout::Group& group : layout.data_groups())
      if (!group.is_wide()) note(group);
  }

  ServerSets sets() const {
    ServerSets out;
    for (const Servers& cell : cells())
      for (const auto& [a, b, c] : spread_triples(cell))
        out.push_back({servers_[a], servers_[b], servers_[c]});
    return out;
  }

 private:
  using Servers = std::vector<size_t>;
  using Triple = std::array<size_t, kGroupVoters>;

  void note(const GroupLayout::Group& group) {
    Servers members;
    for (size_t i = 0; i < servers_.size(); ++i)
      if (std::ranges::count(group.voters, servers_[i].node, &raft::Member::node) > 0)
        members.push_back(i);
    for (const size_t a : members)
      for (const size_t b : members) ++shared_[{a, b}];
    if (members.size() == kGroupVoters) ++held_[{members[0], members[1], members[2]}];
  }

  size_t shared(size_t a, size_t b) const {
    const auto found = shared_.find({a, b});
    return found == shared_.end() ? 0 : found->second;
  }

  // The most disjoint triples that these servers can form, all of them well spread.
  size_t capacity(const Servers& servers) const {
    std::map<std::string, std::map<std::string, size_t>> zones;
    for (const size_t server : servers) ++zones[sites_[server].zone][sites_[server].machine];
    for (size_t triples = servers.size() / kGroupVoters; triples > 0; --triples) {
      size_t places = 0;
      for (const auto& [zone, machines] : zones) {
        size_t in_zone = 0;
        for (const auto& [machine, count] : machines)
          in_zone += std::min(count, triples * machine_max_);
        places += std::min(in_zone, triples * zone_max_);
      }
      if (places >= triples * kGroupVoters) return triples;
    }
    return 0;
  }

  bool is_spread(const Triple& triple) const {
    return std::ranges::all_of(triple, [&](size_t server) {
      size_t in_zone = 0;
      size_t on_machine = 0;
      for (const size_t other : triple) {
        in_zone += sites_[other].zone == sites_[server].zone ? 1 : 0;
        on_machine += sites_[other] == sites_[server] ? 1 : 0;
      }
      return in_zone <= zone_max_ && on_machine <= machine_max_;
    });
  }

  std::vector<Triple> spread_triples(Servers servers) const {
    std::ranges::sort(servers);
    std::vector<Triple> triples;
    for (size_t a = 0; a < servers.size(); ++a)
      for (size_t b = a + 1; b < servers.size(); ++b)
        for (size_t c = b + 1; c < servers.size(); ++c)
          triples.push_back({servers[a], servers[b], servers[c]});
    std::erase_if(triples, [this](const Triple& triple) { return !is_spread(triple); });
    return triples;
  }

  std::pair<size_t, size_t> shared_domain_counts(const Triple& triple) const {
    const auto& [a, b, c] = triple;
    const auto held = held_.find(triple);
    return {held == held_.end() ? 0 : held->second, shared(a, b) + shared(a, c) + shared(b, c)};
  }

  std::vector<Servers> cells() const {
    Servers rest;
    for (size_t i = 0; i < servers_.size(); ++i) rest.push_back(i);
    std::multimap<std::pair<size_t, size_t>, Triple, std::greater<>> closest_first;
    for (const Triple& triple : spread_triples(rest))
      closest_first.emplace(shared_domain_counts(triple), triple);
    std::vector<Servers> out;
    const size_t count = capacity(rest);
    for (const auto& [rank, triple] : closest_first) {
      if (!std::ranges::includes(rest, triple)) continue;
      Servers without = rest;
      for (const size_t server : triple) std::erase(without, server);
      if (out.size() + 1 + capacity(without) < count) continue;
      out.emplace_back(triple.begin(), triple.end());
      rest = std::move(without);
    }
    if (!out.empty())
      for (const size_t server : rest) nearest_cell(out, server).push_back(server);
    return out;
  }

  // The cell with which the server shares the most groups, or else the smallest.
  Servers& nearest_cell(std::vector<Servers>& all, size_t server) const {
    return *std::ranges::max_element(all, {}, [&](const Servers& cell) {
      size_t groups = 0;
      for (const size_t member : cell) groups += shared(server, member);
      return std::pair(groups, servers_.size() - cell.size());
    });
  }

  std::vector<raft::Member> servers_;
  std::vector<placement::ServerLocation> sites_;
  size_t zone_max_ = 0;  // the most members that a well spread triple has in one zone
  size_t machine_max_ = 0;
  std::map<std::pair<size_t, size_t>, size_t> shared_;  // groups that two servers have in common
  std::map<Triple, size_t> held_;  // the number of groups on each triple of servers
};

}  // namespace

ServerSets choose_sets(const GroupLayout& layout) { return CellPlan(layout).sets(); }

}  // namespace dogfs::nodes
