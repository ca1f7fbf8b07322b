#include "sim/run/workloads/slow/slow_watch.h"

#include <algorithm>
#include <variant>

#include "sim/run/cluster/cluster.h"
#include "sim/run/scenario/node_sets.h"
#include "sim/world/host.h"

namespace dogfs::sim {

using placement::Slowness;

void SlowWatch::struck(const Fault& fault, const Host& host, Instant now) {
  // The peers of a fault are not known here, and any chunk server may be among them.
  const bool strikes_some =
      fault.peer != "chunk:all" && (fault.peer.contains("chunk") || is_node_set(fault.peer));
  if (degrades_links(fault.kind) && strikes_some)
    for (const Host* peer : cluster_.chunk()) singled_out_.emplace(peer->name(), now);
  if (std::ranges::count(cluster_.chunk(), &host) == 0) return;
  if (fault.kind == FaultKind::kKill || fault.kind == FaultKind::kPowerLoss) return;
  if (fault.kind == FaultKind::kClog && fault.victim == "chunk:all") {
    all_clogged_ = all_clogged_.value_or(now);
    return;
  }
  singled_out_.emplace(host.name(), now);
}

const Host* SlowWatch::host_of(const placement::Node& node) const {
  const auto& hosts = cluster_.chunk();
  const auto host = std::ranges::find(hosts, node.name, &Host::name);
  return host == hosts.end() ? nullptr : *host;
}

bool SlowWatch::may_be_slow(const Host& host, Instant when) const {
  const auto first = singled_out_.find(host.name());
  return first != singled_out_.end() && first->second <= when;
}

std::string SlowWatch::still_slow(const placement::ClusterMap& map) const {
  for (const auto& [id, node] : map.nodes()) {
    if (node.slow == Slowness::kNone || node.state != placement::NodeState::kLive) continue;
    const Host* host = host_of(node);
    if (host != nullptr && !cluster_.is_excused(*host)) return node.name;
  }
  return "";
}

void SlowWatch::judge(const MergedLog& log, Violations& violations) {
  for (const CommittedCommand& committed : log.commands()) {
    const auto* mark = std::get_if<metadata::SetNodeState>(&committed.command.operation);
    if (mark == nullptr || !mark->slow || !committed.response) continue;
    const bool slow = *mark->slow != Slowness::kNone;
    ++counts_[slow ? "servers_called_slow" : "slow_servers_released"];
    const placement::Node* node = log.state().cluster_map().find(mark->node);
    const Host* host = node == nullptr ? nullptr : host_of(*node);
    const Instant when = log.committed_at(committed.position);
    if (slow && host != nullptr && !may_be_slow(*host, when))
      violations.add({.oracle = Oracle::kSlowServers, .when = when},
                     "the {} of {} were called slow, and no fault had singled it out",
                     placement::slowness_name(*mark->slow), node->name);
  }
}

void SlowWatch::count(Tally& tally) const {
  tally["servers_called_slow"] += 0;
  tally["all_chunk_links_slow"] += all_clogged_ ? 1 : 0;
  for (const auto& [name, count] : counts_) tally[name] += count;
}

}  // namespace dogfs::sim
