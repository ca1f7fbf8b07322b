#include "tools/dogfs/admin/status_command.h"

#include <algorithm>
#include <memory>

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "nodes/health/health.h"
#include "tools/dogfs/admin/admin_session.h"
#include "tools/dogfs/admin/server_probe.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/entry_text.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/quantity.h"
#include "tools/dogfs/session/client_session.h"

namespace dogfs::tool {
namespace {

using nodes::Finding;

constexpr Duration kAskAgainEvery = 500ms;

struct StatusRequest {
  std::string cluster;
  std::string wait;
  std::string timeout;
};

struct Health {
  nodes::GroupView group;
  nodes::ClusterStatus status;
  std::vector<Finding> findings;
};

Task<Result<Health>> examine(Env& env, nodes::Client& client, nodes::GroupAdmin& admin) {
  CO_TRY(group, co_await admin.view());
  CO_TRY(status, co_await client.cluster_status());
  for (const NodeId silent : co_await probe_chunk_servers(env, admin.connections(), status.map)) {
    const auto report = std::ranges::find(group.disks, silent, &proto::DiskReports::node);
    if (report != group.disks.end() && report->dead) continue;  // the leader knows more
    CO_TRY_VOID(status.map.set_state(silent, placement::NodeState::kSuspect));
  }
  auto found = nodes::findings(group, status);
  co_return Health{std::move(group), std::move(status), std::move(found)};
}

// "5 of 6": that answer.
std::string present(const Health& health, placement::NodeKind kind) {
  const auto& map = health.status.map;
  uint32_t live = map.count(kind, placement::NodeState::kLive) +
                  map.count(kind, placement::NodeState::kDraining);
  if (kind == placement::NodeKind::kMetadata) {
    live = 0;
    for (const auto& member : health.group.members) live += member.heard;
    return fmt::format("{} of {}", live, health.group.members.size());
  }
  for (const auto& server : health.group.disks) {
    const auto* node = map.find(server.node);
    live -= server.dead && node != nullptr && node->state == placement::NodeState::kDraining;
  }
  return fmt::format("{} of {}", live, map.registered(kind));
}

void show(Output& output, const Health& health) {
  output.object(status_json(health.group, health.status));
  const metadata::Counters& counters = health.status.counters;
  output.line(fmt::format("servers  {} metadata, {} chunk",
                          present(health, placement::NodeKind::kMetadata),
                          present(health, placement::NodeKind::kChunk)));
  output.line(fmt::format("files    {} in {} directories, {} bytes in {} blocks", counters.files,
                          counters.directories, health.status.file_bytes, counters.blocks));
  if (const auto& repair = health.group.repair; repair.repaired + repair.under_way > 0)
    output.line(fmt::format("repair   {} blocks under way, {} done since the leader was elected",
                            repair.under_way, repair.repaired));
  if (const auto& repair = health.group.repair; repair.balancing > 0)
    output.line(fmt::format("balance  {} blocks get shards moved to where there is more room",
                            repair.balancing));
  for (const auto& [id, node] : health.status.map.nodes())
    if (node.kind == placement::NodeKind::kChunk && node.state == placement::NodeState::kDraining)
      output.line(fmt::format("drain    {}", printable(node.name)));
  for (const auto& server : health.group.disks)
    for (const auto& disk : server.disks)
      if (disk.draining)
        output.line(printable(fmt::format("drain    {}:{}", server.name, disk.name)));
  output.line(health.findings.empty() ? "healthy" : "");
  for (const Finding& finding : health.findings) {
    output.line(fmt::format("{:<8} {}: {}", finding.error ? "ERROR" : "warning", finding.code,
                            printable(finding.what)));
    output.line(fmt::format("         -> {}", printable(finding.next)));
  }
}

Task<Result<void>> show_once(Env& env, Output& output, nodes::Client& client,
                             nodes::GroupAdmin& admin) {
  CO_TRY(health, co_await examine(env, client, admin));
  show(output, health);
  co_return Result<void>();
}

Task<Result<void>> wait_until_healthy(Env& env, Output& output, nodes::Client& client,
                                      nodes::GroupAdmin& admin, std::optional<Instant> end) {
  for (;;) {
    const auto health = co_await examine(env, client, admin);
    const bool healthy = health && health->findings.empty();
    const bool over = end && env.now() >= *end;
    if (health && (healthy || over)) show(output, *health);
    if (healthy) co_return Result<void>();
    if (over && !health) co_return fail(health.error());
    if (over) co_return fail(Code::kUnavailable, "the cluster is not healthy yet");
    co_await env.sleep(kAskAgainEvery);
  }
}

Task<Result<void>> answer(Context context, nodes::GroupAdmin& admin, StatusRequest request,
                          std::optional<uint64_t> timeout) {
  if (request.wait.empty())
    co_return co_await show_once(context.env, context.output, context.client, admin);
  std::optional<Instant> end;
  if (timeout) end = context.env.now() + std::chrono::seconds(*timeout);
  co_return co_await wait_until_healthy(context.env, context.output, context.client, admin, end);
}

Result<std::optional<uint64_t>> timeout_of(const StatusRequest& request) {
  if (!request.wait.empty() && request.wait != "healthy")
    return fail(Code::kInvalid, "--wait {}: one can wait for `healthy` only", request.wait);
  if (request.timeout.empty()) return std::optional<uint64_t>();
  if (request.wait.empty()) return fail(Code::kInvalid, "--timeout goes with --wait healthy");
  TRY(seconds, parse_age(request.timeout, 's'));
  return std::optional(seconds);
}

void run(Output& output, const StatusRequest& request) {
  const auto timeout = timeout_of(request);
  if (!timeout) return output.error(timeout.error());
  run_admin_command(output, request.cluster, [&](Context context, nodes::GroupAdmin& admin) {
    return answer(context, admin, request, *timeout);
  });
}

}  // namespace

void add_status_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<StatusRequest>();
  Command command(app, "status", "Show whether the cluster is healthy, and if not, what to do");
  add_session_options(command.app(), output, request->cluster);
  command.option("--wait", request->wait, "healthy: return once it is, for scripts")
      .option("--timeout", request->timeout, "Exit with 6 when that took so long, as in 10m")
      .on_run([&output, request] { run(output, *request); });
}

}  // namespace dogfs::tool
