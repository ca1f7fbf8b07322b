#include "tools/dogfs/admin/admin_servers.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "nodes/client/client.h"
#include "nodes/client/group_admin.h"
#include "tools/dogfs/admin/server_probe.h"
#include "tools/dogfs/cli/entry_text.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/quantity.h"

namespace dogfs::tool {
namespace {

using nlohmann::json;
using nodes::GroupAdmin;
using nodes::ServersView;
using Action = GroupAdmin::ServersAction;

constexpr Duration kLookAtMovesEvery = 1s;

json as_json(const ServersView& view) {
  json servers = json::array();
  for (const auto& server : view.servers)
    servers.push_back({{"name", server.name},
                       {"id", server.node.value},
                       {"state", placement::state_name(server.state)},
                       {"shards", server.shards},
                       {"bytes", server.bytes}});
  return {{"servers", servers},
          {"may_stop", view.may_stop()},
          {"blocks_unreadable", view.unreadable},
          {"blocks_at_risk", view.at_risk},
          {"blocks_without_place", view.without_place},
          {"writable", view.writable}};
}

void show_servers(Output& output, const ServersView& view) {
  output.object(as_json(view));
  for (const auto& server : view.servers)
    output.line(fmt::format("{:<12} {}, {} shards, {} bytes", server.name,
                            placement::state_name(server.state), server.shards, server.bytes));
}

std::string names_of(const ServersView& view) {
  std::string text;
  for (const auto& server : view.servers) text += (text.empty() ? "" : " ") + server.name;
  return text;
}

void show_plan(Output& output, uint64_t bytes, const std::vector<std::string>& targets,
               uint64_t bytes_per_second) {
  const uint64_t seconds = bytes_per_second == 0 ? 1 : bytes / bytes_per_second + 1;
  output.object({{"bytes", bytes}, {"targets", targets}, {"seconds_min", seconds}});
  output.line(
      printable(fmt::format("move     {} to {}", short_bytes(bytes), fmt::join(targets, ", "))));
  output.line(fmt::format(
      "time     at least {} s, by the limit --repair-mib; longer while clients are served",
      seconds));
}

// A server that restarts, or a new leader, goes on with it.
bool may_pass(const Error& error) {
  return error.is(Code::kUnavailable) || error.is(Code::kUnknown) || error.is(Code::kDeadline);
}

Error drain_cancelled(const std::string& what) {
  return {Code::kPrecondition,
          fmt::format("{} is not being emptied any more: the drain was cancelled", what)};
}

// Says why a drain stands still, each reason once.
class DrainNews {
 public:
  explicit DrainNews(Output& output) : output_(output) {}
  void waits(const std::string& why) {
    if (why.empty() || std::exchange(last_, why) == why) return;
    output_.object({{"waiting", why}});
    output_.line("waiting: " + printable(why));
  }

 private:
  Output& output_;
  std::string last_;
};

Task<Result<void>> drain_disk(Env& env, GroupAdmin& admin, Output& output, DrainRequest request) {
  using DiskAction = GroupAdmin::DiskAction;
  if (request.servers.size() > 1)
    co_return fail(
        Code::kInvalid,
        "name one SERVER:DISK at a time; with --no-wait several disks can be emptied at once");
  const std::string& text = request.servers.front();
  const size_t colon = text.find(':');
  CO_TRY(servers, co_await admin.change_servers({text.substr(0, colon)}, Action::kTell));
  const ServersView::Server& server = servers.servers.at(0);
  const DiskAction action = request.cancel ? DiskAction::kServe
                            : request.plan ? DiskAction::kPlan
                                           : DiskAction::kEmpty;
  CO_TRY(disk, co_await admin.change_disk(server, text.substr(colon + 1), action));
  const std::string name = printable(server.name + ":" + disk.directory);
  output.object({{"server", server.name},
                 {"directory", disk.directory},
                 {"draining", disk.draining},
                 {"shards", disk.shards},
                 {"logs", disk.logs}});
  output.line(fmt::format("{} {}, {} shards, {} append logs", name,
                          disk.draining ? "draining" : "live", disk.shards, disk.logs));
  if (!request.cancel) show_plan(output, disk.bytes, disk.targets, disk.bytes_per_second);
  if (request.plan) output.line("this is possible; nothing was done");
  if (action != DiskAction::kEmpty || request.no_wait) co_return Result<void>();
  for (DrainNews news(output); disk.shards + disk.logs > 0;) {
    co_await env.sleep(kLookAtMovesEvery);
    auto now = co_await admin.change_disk(server, disk.directory, DiskAction::kTell);
    if (!now && !may_pass(now.error())) co_return fail(std::move(now).error());
    if (!now) {
      news.waits(server.name + " does not answer");
      continue;
    }
    disk = *std::move(now);
    if (!disk.draining) co_return fail(drain_cancelled(name));
    news.waits(disk.shards > 0 || disk.logs == 0
                   ? disk.trouble
                   : "append logs are left; each goes ten minutes after its block is sealed");
  }
  output.object({{"empty", true}});
  output.line(
      fmt::format("empty: stop {}, replace the disk or leave out its --data, and start once with "
                  "--replace-lost",
                  server.name));
  co_return Result<void>();
}

// The drain of a single disk has its own reason, and goes on.
Task<Result<void>> cancel_drain(GroupAdmin& admin, Output& output,
                                std::vector<std::string> servers) {
  CO_TRY(group, co_await admin.view());
  CO_TRY(view, co_await admin.change_servers(std::move(servers), Action::kServe));
  show_servers(output, view);
  for (const auto& server : group.disks) {
    if (std::ranges::count(view.servers, server.node, &ServersView::Server::node) == 0) continue;
    for (const auto& disk : server.disks)
      if (disk.draining)
        output.line(printable(fmt::format(
            "a disk is still being emptied; to stop that: dogfs admin drain {}:{} --cancel",
            server.name, disk.name)));
  }
  co_return Result<void>();
}

// A server may have a colon in its own name.
Task<bool> names_a_disk(GroupAdmin& admin, std::vector<std::string> names) {
  if (std::ranges::none_of(names, [](const auto& name) { return name.contains(':'); }))
    co_return false;
  const auto servers = co_await admin.change_servers(std::move(names), Action::kTell);
  co_return !servers && servers.error().is(Code::kNotFound);
}

// Servers that have just stopped count as stopping together with the named ones.
Task<Result<ServersView>> effect_of_stop(Env& env, nodes::Client& client, GroupAdmin& admin,
                                         Output& output, std::vector<std::string> servers) {
  // The map first: a server that turns suspect in between is then probed, or known to the answer.
  CO_TRY(status, co_await client.cluster_status());
  CO_TRY(named, co_await admin.change_servers(servers, Action::kTell));
  const size_t count = servers.size();
  for (const NodeId silent : co_await probe_chunk_servers(env, admin.connections(), status.map)) {
    if (std::ranges::count(named.servers, silent, &ServersView::Server::node) > 0) continue;
    servers.push_back(status.map.find(silent)->name);
    output.line(printable(servers.back()) + " does not answer, and counts as stopped");
  }
  if (servers.size() == count) co_return named;
  CO_TRY(together, co_await admin.change_servers(std::move(servers), Action::kTell));
  together.servers = std::move(named.servers);
  co_return together;
}

}  // namespace

Task<Result<void>> tell_whether_to_stop(Env& env, nodes::Client& client, GroupAdmin& admin,
                                        Output& output, std::vector<std::string> servers) {
  CO_TRY(view, co_await effect_of_stop(env, client, admin, output, std::move(servers)));
  show_servers(output, view);
  if (view.unreadable > 0)
    co_return fail(Code::kPrecondition,
                   "not now: without them {} blocks could not be read; stop fewer servers at a "
                   "time, once dogfs status says healthy",
                   view.unreadable);
  if (!view.writable)
    co_return fail(
        Code::kPrecondition,
        "not now: all could be read, but too few chunk servers would be left to store files");
  if (view.at_risk > 0)
    output.line(fmt::format("yes, for a short time: the next loss would make {} blocks unreadable",
                            view.at_risk));
  else
    output.line("yes: all that can be read now can be read without them, and files can be written");
  co_return Result<void>();
}

Task<Result<void>> drain(Env& env, GroupAdmin& admin, Output& output, DrainRequest request) {
  if (request.plan && request.cancel)
    co_return fail(Code::kInvalid, "--plan and --cancel do not go together; leave one out");
  if (co_await names_a_disk(admin, request.servers))
    co_return co_await drain_disk(env, admin, output, std::move(request));
  if (request.cancel) co_return co_await cancel_drain(admin, output, std::move(request.servers));
  CO_TRY(before, co_await admin.change_servers(request.servers,
                                               request.plan ? Action::kTell : Action::kEmpty));
  show_servers(output, before);
  if (request.plan && !before.obstacle.empty())
    co_return fail(Code::kPrecondition, "this is not possible: {}", before.obstacle);
  uint64_t bytes = 0;
  for (const auto& server : before.servers) bytes += server.bytes;
  show_plan(output, bytes, before.targets, before.bytes_per_second);
  if (request.plan) output.line("this is possible; nothing was done");
  if (request.plan || request.no_wait) co_return Result<void>();
  DrainNews news(output);
  // Blocks may have been placed there between the count and the change, so it is asked once more.
  for (bool empty = false; !empty;) {
    co_await env.sleep(kLookAtMovesEvery);
    auto view = co_await admin.change_servers(request.servers, Action::kTell);
    if (!view && !may_pass(view.error())) co_return fail(std::move(view).error());
    news.waits(view ? view->obstacle : "no metadata leader answers");
    if (!view) continue;
    for (const auto& server : view->servers)
      if (server.state != placement::NodeState::kDraining)
        co_return fail(drain_cancelled(server.name));
    empty = view->shards() == 0;
  }
  output.object({{"empty", true}});
  output.line(fmt::format("empty: stop {0}, and then: dogfs admin remove {0}", names_of(before)));
  co_return Result<void>();
}

Task<Result<void>> check_removable(GroupAdmin& admin, std::string server, bool lost) {
  CO_TRY(view, co_await admin.change_servers({server}, Action::kTell));
  if (view.shards() > 0 && !lost)
    co_return fail(Code::kPrecondition,
                   "{0} would not be removed, as it has shards: dogfs admin drain {0}, or --lost",
                   server);
  if (!view.servers.at(0).silent)
    co_return fail(Code::kPrecondition, "{} would not be removed, as it still runs: stop it first",
                   server);
  co_return Result<void>();
}

Task<Result<void>> remove_chunk_server(GroupAdmin& admin, Output& output, std::string server,
                                       bool lost) {
  CO_TRY(view, co_await admin.change_servers({std::move(server)}, Action::kRemove, lost));
  output.object({{"done", true}, {"removed", view.servers.front().name}});
  output.line(fmt::format("{} is removed", view.servers.front().name));
  co_return Result<void>();
}

}  // namespace dogfs::tool
