#include "core/placement/sites.h"

#include <set>

#include <fmt/format.h>

#include "core/placement/cluster_map.h"
#include "core/placement/failure_domains.h"

namespace dogfs::placement {

Sites::Sites(const ClusterMap& map, const std::map<NodeId, std::string>& machines) {
  std::map<std::string, std::string> zone_of_machine;
  for (const auto& [id, node] : map.nodes()) {
    if (node.state == NodeState::kGone) continue;
    const auto named = machines.find(id);
    ServerLocation& site = sites_[id];
    site.machine =
        "machine " + (named == machines.end() ? machine_of(node.address) : named->second);
    if (node.zone.empty()) continue;
    site.zone = "zone " + node.zone;
    zone_of_machine.try_emplace(site.machine, site.zone);
  }
  for (auto& [id, site] : sites_)
    if (site.zone.empty())
      site.zone = zone_of_machine.try_emplace(site.machine, site.machine).first->second;
}

ServerLocation Sites::of(NodeId server) const {
  if (const auto known = sites_.find(server); known != sites_.end()) return known->second;
  const std::string alone = fmt::format("node {}", server.value);
  return {alone, alone};
}

Sites::Count Sites::count(std::span<const NodeId> servers) const {
  std::set<std::string> zones;
  std::set<ServerLocation> machines;
  for (const NodeId server : servers) zones.insert(machines.insert(of(server)).first->zone);
  return {.zones = zones.size(), .machines = machines.size()};
}

std::optional<QuorumRisk> Sites::find_quorum_risk(std::span<const NodeId> voters,
                                                  std::span<const NodeId> servers) const {
  constexpr size_t kEnough = 3;  // voters or domains needed for a majority to survive one loss
  if (voters.size() < kEnough) return std::nullopt;
  const size_t fatal = voters.size() - voters.size() / 2;
  std::map<std::string, size_t> in_zone;
  std::map<ServerLocation, size_t> on_machine;
  std::string zone;
  std::string machine;
  for (const NodeId voter : voters) {
    const ServerLocation site = of(voter);
    if (++in_zone[site.zone] == fatal) zone = site.zone;
    if (++on_machine[site] == fatal) machine = site.machine;
  }
  if (zone.empty()) return std::nullopt;
  const Count all = count(servers);
  if (all.zones >= kEnough) return QuorumRisk{zone, true};
  if (!machine.empty() && all.machines >= kEnough) return QuorumRisk{machine, true};
  if (all.zones > 1) return QuorumRisk{zone, false};
  if (!machine.empty() && all.machines > 1) return QuorumRisk{machine, false};
  return std::nullopt;
}

}  // namespace dogfs::placement
