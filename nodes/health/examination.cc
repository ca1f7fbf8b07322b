#include "nodes/health/examination.h"

#include <algorithm>
#include <utility>

#include "core/env/deadline.h"
#include "core/rpc/waits.h"
#include "nodes/client/procedures/snapshots/schedules.h"
#include "nodes/health/keys/occupants.h"
#include "nodes/health/paths/path_findings.h"
#include "nodes/health/paths/path_probe.h"
#include "nodes/health/server_probe.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kRingAnswerLimit = waits::kOpinion;

Task<> probe_master_keys(Env& env, GroupAdmin& admin, GroupView& group) {
  KeyInventory& keys = group.master_keys;
  keys.holders = co_await ask_key_holders(env, admin.ways(), keys.holders);
  if (const KeyHolder* leader = keys.find(group.leader); leader != nullptr && leader->current)
    keys.needed = leader->needed;
}

// A leader of an earlier release names its master keys only with the ring.
Task<> ask_earlier_leader(Env& env, Client& client, GroupAdmin& admin, GroupView& group) {
  for (KeyHolder& holder : group.master_keys.holders) {
    if (holder.node != group.leader || !holder.earlier_release) continue;
    const auto ring = co_await within(env, kRingAnswerLimit + admin.wait({}), client.key_ring());
    if (!ring || ring->keys.empty()) continue;
    holder.read(*ring);
    group.master_keys.select_least_held_key(masters_of_ring(ring->keys), group.leader);
  }
}

std::vector<DataPath> paths_to_probe(const Health& health, const ProbeResults& probed) {
  std::vector<DataPath> paths = paths_in(health.status.map);
  const auto& members = health.group.members;
  for (DataPath& path : paths) {
    const auto member = std::ranges::find(members, path.node, &GroupMember::node);
    if (!path.to_chunk_server) path.heard = member != members.end() && member->heard;
    if (is_dead(health.group, *health.status.map.find(path.node))) path.heard = false;
    path.doubted = !path.heard || probed.silent.contains(path.node);
  }
  return paths;
}

// Marks a server that did not answer the probe, unless a path probe shows that it is running.
Result<void> mark_unresponsive(NodeId silent, Health& health) {
  const placement::Node* node = health.status.map.find(silent);
  const auto report = std::ranges::find(health.group.disks, silent, &proto::DiskReports::node);
  const bool reported = report != health.group.disks.end();
  if (node == nullptr || (reported && report->dead)) return {};  // already known as dead
  for (const DataPath& path : health.paths.all) {
    if (path.node != silent || path.state == DataPath::State::kSilent) continue;
    if (reported && path.works()) report->unchecked = true;
    return {};
  }
  if (node->state == placement::NodeState::kLive || node->state == placement::NodeState::kDraining)
    TRY_VOID(health.status.map.set_state(silent, placement::NodeState::kSuspect));
  return {};
}

// Waits for a leader. If there is none, the error also names damage that may be the cause.
Task<Result<ClusterStatus>> status_from_leader(Client& client, GroupAdmin& admin) {
  auto status = co_await client.cluster_status();
  if (status || !status.error().is(Code::kUnavailable)) co_return status;
  const auto logs = co_await admin.check_no_log_is_lost();
  if (!logs) status.error().message += ". " + logs.error().message;
  co_return status;
}

Task<Result<Health>> gather_health(Env& env, Client& client, GroupAdmin& admin, ProbePaths when) {
  CO_TRY(before, co_await status_from_leader(client, admin));
  const ProbeResults probed = co_await probe_chunk_servers(env, admin.connections(), before.map);
  CO_TRY(status, co_await procedures::status_with_schedules(client));
  CO_TRY(group, co_await admin.view());
  if (group.master_keys.needed != 0) co_await probe_master_keys(env, admin, group);
  co_await ask_earlier_leader(env, client, admin, group);
  // The view came from a leader that was just deposed, so its repair figures are not trusted.
  if (group.commit < status.position) group.repair.surveyed = false;
  for (auto& server : group.disks) {
    if (probed.checked.contains(server.node)) server.unchecked = false;
    if (probed.unchecked.contains(server.node)) server.unchecked = true;
  }
  Health health{std::move(group), std::move(status), {}};
  if (when == ProbePaths::kAlways ||
      (probed.silent.empty() && findings(health.group, health.status).empty()))
    health.paths.all = co_await probe_paths(env, admin, paths_to_probe(health, probed));
  if (probed.silent.empty())
    health.paths.all = co_await probe_peer_paths(env, admin, std::move(health.paths.all));
  health.paths.all =
      co_await identify_occupants(env, admin.probe_connections(), std::move(health.paths.all));
  for (const NodeId silent : probed.silent) CO_TRY_VOID(mark_unresponsive(silent, health));
  health.findings = findings(health.group, health.status, health.paths);
  co_return health;
}

}  // namespace

Task<Result<GroupView>> examine_metadata(Env& env, Client& client, GroupAdmin& admin) {
  CO_TRY_VOID(co_await client.cluster_status());  // waits for a leader
  CO_TRY(group, co_await admin.view());
  co_await probe_master_keys(env, admin, group);
  co_await ask_earlier_leader(env, client, admin, group);
  co_return group;
}

Task<Result<Health>> examine_health(Env& env, Client& client, GroupAdmin& admin, ProbePaths when) {
  auto health = co_await gather_health(env, client, admin, when);
  if (health || health.error().is(Code::kDenied) || when != ProbePaths::kAlways) co_return health;
  DataPaths paths;
  for (const Address& server : admin.servers())
    paths.all.push_back({.name = server.to_string(), .address = server.to_string()});
  paths.all = co_await probe_paths(env, admin, paths.all);
  const auto dropped = large_packets_finding(paths);
  if (!dropped) co_return health;
  co_return fail(Code::kUnavailable, "the metadata leader's answer does not arrive, and {}; {}",
                 dropped->what, dropped->next);
}

Task<Result<StopImpact>> examine_stop(Env& env, Client& client, GroupAdmin& admin,
                                      std::vector<std::string> servers) {
  using Action = GroupAdmin::ServersAction;
  // Fetch the map first: a server that turns suspect in between is then probed, or known to the
  // answer.
  CO_TRY(status, co_await client.cluster_status());
  const ProbeResults probed = co_await probe_chunk_servers(env, admin.connections(), status.map);
  CO_TRY(named, co_await admin.change_servers(servers, Action::kTell));
  const auto is_named = [&](NodeId id) {
    return std::ranges::count(named.servers, id, &proto::ServerUse::node) > 0;
  };
  StopImpact outlook{.view = named, .stopped = {}};
  for (const NodeId silent : probed.silent)
    if (!is_named(silent)) outlook.stopped.push_back(status.map.find(silent)->name);
  if (!outlook.stopped.empty()) {
    servers.insert(servers.end(), outlook.stopped.begin(), outlook.stopped.end());
    CO_TRY(together, co_await admin.change_servers(std::move(servers), Action::kTell));
    outlook.view = std::move(together);
    outlook.view.servers = named.servers;
    outlook.view.lost = named.lost;  // merely stopped servers lose no data
  }
  std::vector<std::string>& unchecked = outlook.view.unchecked;
  for (const auto& [id, node] : status.map.nodes()) {
    const bool doubts = probed.unchecked.contains(id);
    if (doubts || probed.checked.contains(id)) std::erase(unchecked, node.name);
    if (doubts && !is_named(id)) unchecked.push_back(node.name);
  }
  co_return outlook;
}

}  // namespace dogfs::nodes
