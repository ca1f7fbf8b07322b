#include "nodes/health/examination.h"

#include <algorithm>
#include <utility>

#include "core/env/deadline.h"
#include "core/rpc/waits.h"
#include "nodes/client/procedures/snapshots/schedules.h"
#include "nodes/health/server_probe.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kRingAnswerLimit = waits::kOpinion;

Task<> probe_master_keys(Env& env, GroupAdmin& admin, GroupView& group) {
  KeyCensus& keys = group.master_keys;
  keys.holders = co_await ask_key_holders(env, admin.ways(), keys.holders);
  if (const KeyHolder* leader = keys.find(group.leader); leader != nullptr && leader->current)
    keys.needed = leader->needed;
}

// A leader of an earlier release names its master keys only with the ring.
Task<> ask_earlier_leader(Env& env, Client& client, GroupView& group) {
  for (KeyHolder& holder : group.master_keys.holders) {
    if (holder.node != group.leader || !holder.earlier_release) continue;
    const auto ring = co_await within(env, kRingAnswerLimit, client.key_ring());
    if (!ring || ring->keys.empty()) continue;
    holder.read(*ring);
    group.master_keys.need_weakest(masters_of_ring(ring->keys), group.leader);
  }
}

}  // namespace

Task<Result<GroupView>> examine_metadata(Env& env, Client& client, GroupAdmin& admin) {
  CO_TRY_VOID(co_await client.cluster_status());  // waits for a leader
  CO_TRY(group, co_await admin.view());
  co_await probe_master_keys(env, admin, group);
  co_await ask_earlier_leader(env, client, group);
  co_return group;
}

Task<Result<Health>> examine(Env& env, Client& client, GroupAdmin& admin) {
  CO_TRY(before, co_await client.cluster_status());
  const Probed probed = co_await probe_chunk_servers(env, admin.connections(), before.map);
  CO_TRY(status, co_await procedures::status_with_schedules(client));
  CO_TRY(group, co_await admin.view());
  if (group.master_keys.needed != 0) co_await probe_master_keys(env, admin, group);
  co_await ask_earlier_leader(env, client, group);
  // A leader that was deposed a moment ago.
  if (group.commit < status.position) group.repair.surveyed = false;
  for (auto& server : group.disks) {
    if (probed.checked.contains(server.node)) server.unchecked = false;
    if (probed.unchecked.contains(server.node)) server.unchecked = true;
  }
  for (const NodeId silent : probed.silent) {
    const auto report = std::ranges::find(group.disks, silent, &proto::DiskReports::node);
    if (report != group.disks.end() && report->dead) continue;  // the leader knows more
    const placement::NodeState state = status.map.find(silent)->state;
    if (state == placement::NodeState::kLive || state == placement::NodeState::kDraining)
      CO_TRY_VOID(status.map.set_state(silent, placement::NodeState::kSuspect));
  }
  auto found = findings(group, status);
  co_return Health{std::move(group), std::move(status), std::move(found)};
}

Task<Result<StopOutlook>> examine_stop(Env& env, Client& client, GroupAdmin& admin,
                                       std::vector<std::string> servers) {
  using Action = GroupAdmin::ServersAction;
  // The map first: a server that turns suspect in between is then probed, or known to the answer.
  CO_TRY(status, co_await client.cluster_status());
  const Probed probed = co_await probe_chunk_servers(env, admin.connections(), status.map);
  CO_TRY(named, co_await admin.change_servers(servers, Action::kTell));
  const auto is_named = [&](NodeId id) {
    return std::ranges::count(named.servers, id, &ServersView::Server::node) > 0;
  };
  StopOutlook outlook{.view = named, .stopped = {}};
  for (const NodeId silent : probed.silent)
    if (!is_named(silent)) outlook.stopped.push_back(status.map.find(silent)->name);
  if (!outlook.stopped.empty()) {
    servers.insert(servers.end(), outlook.stopped.begin(), outlook.stopped.end());
    CO_TRY(together, co_await admin.change_servers(std::move(servers), Action::kTell));
    outlook.view = std::move(together);
    outlook.view.servers = named.servers;
    outlook.view.lost = named.lost;  // the others are only stopped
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
