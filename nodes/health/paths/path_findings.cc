#include "nodes/health/paths/path_findings.h"

#include <algorithm>
#include <set>
#include <string>

#include <fmt/ranges.h>

#include "core/base/words.h"
#include "core/placement/failure_domains.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"

namespace dogfs::nodes {
namespace {

bool is_unreachable_only_from_here(const DataPath& path) {
  return path.heard && path.state == DataPath::State::kSilent;
}

std::optional<Finding> unreachable_finding(const DataPaths& paths) {
  std::set<std::string> machines;
  for (const DataPath& path : paths.all)
    if (path.to_chunk_server && is_unreachable_only_from_here(path) &&
        !placement::is_loopback_address(path.address))
      machines.insert(placement::machine_of(path.address));
  if (machines.size() < 2 || !reaches_no_chunk_server(paths)) return std::nullopt;
  return Finding{
      "OWN_LINK_FAULTY", true,
      fmt::format("{} reaches no chunk server, although the leader hears them", paths.from),
      fmt::format("check the routes, firewall and name server of {}: clients connect to each chunk "
                  "server directly",
                  paths.from)};
}

// Reports servers with loopback addresses. Those are fine if the whole cluster is on one machine.
std::optional<Finding> loopback_finding(const placement::ClusterMap& map, const DataPaths& paths) {
  std::set<std::string> machines;
  std::vector<std::string> servers;
  for (const auto& [id, node] : map.nodes()) {
    if (node.state == placement::NodeState::kGone || node.address.empty()) continue;
    if (node.kind == placement::NodeKind::kMetadata &&
        node.state == placement::NodeState::kDraining)
      continue;  // a metadata server that was removed
    if (placement::is_loopback_address(node.address))
      servers.push_back(fmt::format("{} ({})", node.name, node.address));
    else
      machines.insert(placement::machine_of(node.address));
  }
  const bool elsewhere = std::ranges::any_of(paths.all, [](const DataPath& path) {
    return is_unreachable_only_from_here(path) && placement::is_loopback_address(path.address);
  });
  if (servers.empty() || machines.size() < (elsewhere ? 1U : 2U)) return std::nullopt;
  return Finding{"LOOPBACK_ADDRESS", false,
                 fmt::format("{} {}, which other machines cannot reach", fmt::join(servers, ", "),
                             singular_or_plural(servers.size(), "advertises a loopback address",
                                                "advertise loopback addresses")),
                 "restart each server with an address of its machine in --listen and --advertise"};
}

std::optional<Finding> gateways_finding(const GroupView& group) {
  const std::vector<std::string>& gateways = group.cut_off_gateways;
  if (gateways.empty()) return std::nullopt;
  return Finding{
      "GATEWAY_CUT_OFF", false,
      fmt::format("the {} at {} {} no chunk server",
                  singular_or_plural(gateways.size(), "gateway", "gateways"),
                  fmt::join(gateways, ", "),
                  singular_or_plural(gateways.size(), "reaches", "reach")),
      "run dogfs status on the gateway's machine, and check its routes, firewall and MTU"};
}

// A peer counts only if it has answered this machine meanwhile. Otherwise it may just have stopped.
std::optional<Finding> peers_finding(const DataPaths& paths) {
  constexpr size_t kPairsNamedMax = 6;
  std::set<std::pair<std::string, std::string>> pairs;
  for (const DataPath& path : paths.all)
    for (const NodeId node : path.unreached_peers)
      if (const auto peer = std::ranges::find(paths.all, node, &DataPath::node);
          peer != paths.all.end() && peer->has_probed_peers)
        pairs.insert(std::minmax(path.name, peer->name));
  if (pairs.empty()) return std::nullopt;
  std::vector<std::string> named;
  for (const auto& [one, other] : pairs)
    if (named.size() < kPairsNamedMax) named.push_back(fmt::format("{} and {}", one, other));
  return Finding{
      "SERVERS_CUT_APART", false,
      fmt::format("no data passes between {}{}; appends and repairs need these paths",
                  fmt::join(named, ", "), pairs.size() > named.size() ? ", and others" : ""),
      "check the routes, firewall and MTU between the chunk servers"};
}

}  // namespace

bool reaches_no_chunk_server(const DataPaths& paths) {
  bool failed = false;
  for (const DataPath& path : paths.all) {
    if (!path.to_chunk_server || !path.heard) continue;
    if (path.works()) return false;
    failed |= path.fails();
  }
  return failed;
}

std::optional<Finding> large_packets_finding(const DataPaths& paths) {
  std::vector<std::string> servers;
  std::set<std::string> machines;
  bool some_pass = false;
  for (const DataPath& path : paths.all) {
    some_pass |= path.works() && !path.local;
    if (path.state != DataPath::State::kDropsLarge) continue;
    servers.push_back(path.name);
    machines.insert(placement::machine_of(path.address));
  }
  if (servers.empty()) return std::nullopt;
  if (!some_pass && machines.size() > 1)
    return Finding{"OWN_LINK_FAULTY", true,
                   fmt::format("the link of {} drops large packets: all servers on other machines "
                               "answer only small requests",
                               paths.from),
                   fmt::format("compare the MTU of {} with that of its switch port, tunnel or VPN",
                               paths.from)};
  return Finding{
      "LARGE_PACKETS_DROPPED", false,
      fmt::format(
          "large packets are dropped between {} and {}: small requests pass, and data does not",
          paths.from, fmt::join(servers, ", ")),
      fmt::format("compare the MTU of {}{} with that of each switch port and tunnel on the route",
                  fmt::join(machines, ", "),
                  some_pass ? "" : fmt::format(" and of {}", paths.from))};
}

std::vector<Finding> path_findings(const GroupView& group, const ClusterStatus& status,
                                   const DataPaths& paths) {
  std::vector<Finding> all;
  std::optional<Finding> dropped = large_packets_finding(paths);
  const auto leader = std::ranges::find(paths.all, group.leader, &DataPath::node);
  if (leader != paths.all.end() && leader->state == DataPath::State::kDropsLarge)
    dropped->error = true;
  for (const auto& found :
       {dropped, unreachable_finding(paths), loopback_finding(status.map, paths),
        gateways_finding(group), peers_finding(paths)})
    if (found) all.push_back(*found);
  return all;
}

}  // namespace dogfs::nodes
