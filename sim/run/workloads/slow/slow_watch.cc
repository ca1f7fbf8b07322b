#include "sim/run/workloads/slow/slow_watch.h"

#include <algorithm>
#include <variant>

#include "sim/run/cluster/cluster.h"
#include "sim/run/scenario/node_sets.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

// One run in eight has a very slow disk, one a server with slow links, and one slow links for all.
void generate_slowness(Random random, Scenario& scenario) {
  const uint64_t kind = random.below(8);
  if (kind > 2) return;
  Fault fault;
  fault.kind = kind == 0 ? FaultKind::kDiskSlow : FaultKind::kClog;
  fault.victim = kind == 2 ? "chunk:all" : "chunk:any";
  fault.at = std::chrono::milliseconds(random.between(2000, kind == 2 ? 5000 : 25'000));
  fault.duration = std::chrono::milliseconds(random.between(7000, 11'000));
  fault.amount = kind == 2 ? random.between(60, 90) : random.between(300, kind == 0 ? 1000 : 450);
  scenario.faults.push_back(fault);
}

}  // namespace

using placement::Slowness;

SlowWatch::SlowWatch(const RunContext& run) : run_(run), cluster_(run.simulation->cluster) {
  run.simulation->injector.on_fault([this](const Fault& fault, const Host* victim, bool) {
    if (victim != nullptr) note_fault(fault, *victim, cluster_.now());
    return [] {};
  });
}

bool SlowWatch::verified() {
  const std::string server = still_slow(run_.simulation->census.cluster_map());
  if (server.empty()) return true;
  if (cluster_.now() < deadline_) return false;
  run_.violations.add({.oracle = Oracle::kSlowServers, .limit = limit_text(kReleasedWithin)},
                      "{} is sound again, and is still called slow", server);
  return true;
}

void SlowWatch::note_fault(const Fault& fault, const Host& host, Instant now) {
  // A link fault's peers are not resolved here, so every chunk server counts as possibly slowed.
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

void SlowWatch::find_violations(const RunEvidence& evidence) {
  const MergedLog& log = *evidence.log;
  for (const CommittedCommand& committed : log.commands()) {
    const auto* mark = std::get_if<metadata::SetNodeState>(&committed.command.operation);
    if (mark == nullptr || !mark->slow || !committed.response) continue;
    const bool slow = *mark->slow != Slowness::kNone;
    ++counts_[slow ? "servers_called_slow" : "slow_servers_released"];
    const placement::Node* node = log.shadow(kRootGroup).state().cluster_map().find(mark->node);
    const Host* host = node == nullptr ? nullptr : host_of(*node);
    const Instant when = log.committed_at(committed.position);
    if (slow && host != nullptr && !may_be_slow(*host, when))
      run_.violations.add({.oracle = Oracle::kSlowServers, .when = when},
                          "the {} of {} were called slow, and no fault had singled it out",
                          placement::slowness_name(*mark->slow), node->name);
  }
}

void SlowWatch::count(Tally& tally) const {
  tally["servers_called_slow"] += 0;
  tally["all_chunk_links_slow"] += all_clogged_ ? 1 : 0;
  for (const auto& [name, count] : counts_) tally[name] += count;
}

WorkloadKind slow_servers_workload() {
  return {
      .name = "the slow servers",
      .is_in = in_every_run,
      .make = make_workload<SlowWatch>,
      .verifies = "no server was called slow",
      .verified_within = 2 * SlowWatch::kReleasedWithin,
      .draw = generate_slowness,
      .floors = {
          {"servers_called_slow", 46}, {"slow_servers_released", 46}, {"all_chunk_links_slow", 4}}};
}

}  // namespace dogfs::sim
