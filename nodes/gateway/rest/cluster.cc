// The cluster over REST: its health, servers and disks, and the metadata group.

#include <algorithm>
#include <map>

#include <nlohmann/json.hpp>

#include "core/env/nursery.h"
#include "core/rpc/telemetry_calls.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"
#include "nodes/health/health.h"

namespace dogfs::nodes::rest {
namespace {

using nlohmann::json;
using placement::NodeKind;
using placement::NodeState;

json disks_of(const GroupView& group, NodeId node) {
  json out = json::array();
  for (const auto& server : group.disks) {
    if (server.node != node) continue;
    for (const auto& disk : server.disks)
      out.push_back({{"directory", disk.name},
                     {"failure", disk.failure},
                     {"capacity_bytes", disk.capacity_bytes},
                     {"used_bytes", disk.used_bytes},
                     {"shards", disk.shards}});
  }
  return out;
}

Result<std::vector<std::string>> servers_in(const json& body) {
  std::vector<std::string> out;
  const auto named = body.find("servers");
  if (named != body.end() && named->is_array())
    for (const json& one : *named)
      if (one.is_string()) out.push_back(one.get<std::string>());
  if (!out.empty()) return out;
  return fail(Code::kInvalid, "\"servers\" must name chunk servers, as in [\"chunk-2\"]");
}

json plan_json(const ServersView& view) {
  json servers = json::array();
  for (const auto& server : view.servers)
    servers.push_back({{"name", server.name},
                       {"state", placement::state_name(server.state)},
                       {"shards", server.shards},
                       {"bytes", server.bytes}});
  return {{"servers", servers},
          {"may_stop", view.may_stop()},
          {"blocks_unreadable", view.unreadable},
          {"blocks_at_risk", view.at_risk},
          {"blocks_without_place", view.without_place},
          {"targets", view.targets},
          {"bytes_per_second", view.bytes_per_second},
          {"obstacle", view.obstacle},
          {"writable", view.writable}};
}

// Of a metric without labels.
int64_t sample_in(std::string_view metrics, std::string_view name) {
  const size_t line = metrics.find(fmt::format("\n{} ", name));
  if (line == std::string_view::npos) return 0;
  metrics.remove_prefix(line + name.size() + 2);
  return http::parse_integer(metrics.substr(0, metrics.find('\n'))).value_or(0);
}

// One that does not answer is left out.
Task<> add_traffic(RestCall& call, placement::Node node, json& servers) {
  const auto address = Address::parse(node.address);
  if (!address) co_return;
  const auto metrics = co_await rpc::ask_for_metrics(call.admin.connections(), *address);
  if (!metrics) co_return;
  servers.push_back({{"name", node.name},
                     {"received_bytes", sample_in(*metrics, "dogfs_rpc_received_bytes_total")},
                     {"sent_bytes", sample_in(*metrics, "dogfs_rpc_sent_bytes_total")}});
}

}  // namespace

Task<Result<void>> cluster_status(RestCall& call) {
  CO_TRY(group, co_await call.admin.view());
  CO_TRY(status, co_await call.client.cluster_status());
  json answer = status_json(group, status);
  if (!call.is_admin("admin:ServerInfo")) {  // names of servers and files are not for everybody
    answer["summary"] = "";
    answer["findings"] = json::array();
    answer["notes"] = json::array();
    answer["unreadable_files"] = json::array();
  }
  co_return co_await call.answer(std::move(answer));
}

Task<Result<void>> list_servers(RestCall& call) {
  CO_TRY(group, co_await call.admin.view());
  CO_TRY(status, co_await call.client.cluster_status());
  json servers = json::array();
  for (const auto& [id, node] : status.map.nodes()) {
    if (node.kind != NodeKind::kChunk || node.state == NodeState::kGone) continue;
    servers.push_back({{"name", node.name},
                       {"address", node.address},
                       {"zone", node.zone},
                       {"state", placement::state_name(node.state)},
                       {"capacity_bytes", node.capacity_bytes},
                       {"used_bytes", node.used_bytes},
                       {"disks", disks_of(group, id)}});
  }
  co_return co_await call.answer({{"servers", servers}});
}

Task<Result<void>> show_group(RestCall& call) {
  CO_TRY(group, co_await call.admin.view());
  json members = json::array();
  for (const GroupMember& member : group.members) {
    const bool leads = member.node == group.leader;
    const uint64_t has = leads ? group.last.value : member.match.value;
    members.push_back({{"name", member.name},
                       {"address", member.address},
                       {"part", member.part},
                       {"leader", leads},
                       {"heard", member.heard},
                       {"behind", group.last.value - std::min(has, group.last.value)},
                       {"disk_full", member.short_of_space}});
  }
  co_return co_await call.answer(
      {{"term", group.term.value}, {"last", group.last.value}, {"members", members}});
}

Task<Result<void>> drain_servers(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(servers, servers_in(body));
  const auto action =
      flag_of(body, "plan") ? GroupAdmin::ServersAction::kTell : GroupAdmin::ServersAction::kEmpty;
  CO_TRY(view, co_await call.admin.change_servers(std::move(servers), action));
  co_return co_await call.answer(plan_json(view));
}

Task<Result<void>> keep_servers(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(servers, servers_in(body));
  CO_TRY(view,
         co_await call.admin.change_servers(std::move(servers), GroupAdmin::ServersAction::kServe));
  co_return co_await call.answer(plan_json(view));
}

// Counts since each process began: rates are the differences between two answers.
Task<Result<void>> show_traffic(RestCall& call) {
  CO_TRY(status, co_await call.client.cluster_status());
  json servers = json::array();
  co_await nursery(call.env, [&](Nursery& children) {
    for (const auto& [id, node] : status.map.nodes())
      if (node.kind == NodeKind::kChunk &&
          (node.state == NodeState::kLive || node.state == NodeState::kDraining))
        children.spawn(add_traffic(call, node, servers));
    return children.join();
  });
  const RequestTotals& totals = call.totals;
  co_return co_await call.answer(
      {{"servers", servers},
       {"requests", totals.requests},
       {"errors", totals.errors},
       {"request_microseconds",
        std::chrono::duration_cast<std::chrono::microseconds>(totals.took).count()}});
}

}  // namespace dogfs::nodes::rest
