#include "tools/dogfs/admin_servers.h"

#include <nlohmann/json.hpp>

#include "core/env/env.h"
#include "nodes/client/group_admin.h"
#include "tools/dogfs/output.h"
#include "tools/dogfs/quantity.h"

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

}  // namespace

Task<Result<void>> tell_whether_to_stop(GroupAdmin& admin, Output& output,
                                        std::vector<std::string> servers) {
  CO_TRY(view, co_await admin.change_servers(std::move(servers), Action::kTell));
  show_servers(output, view);
  if (view.unreadable > 0)
    co_return fail(Code::kPrecondition,
                   "not now: {} blocks could not be read; dogfs status tells what is missing",
                   view.unreadable);
  if (!view.writable)
    co_return fail(
        Code::kPrecondition,
        "not now: all could be read, but too few chunk servers would be left to store files");
  if (view.at_risk > 0)
    output.line(fmt::format("yes, for a short time: the next loss would make {} blocks unreadable",
                            view.at_risk));
  else
    output.line("yes: everything can be read and written without them");
  co_return Result<void>();
}

Task<Result<void>> drain(Env& env, GroupAdmin& admin, Output& output, DrainRequest request) {
  if (request.cancel) {
    CO_TRY(view, co_await admin.change_servers(request.servers, Action::kServe));
    show_servers(output, view);
    co_return Result<void>();
  }
  CO_TRY(before, co_await admin.change_servers(request.servers,
                                               request.plan ? Action::kTell : Action::kEmpty));
  show_servers(output, before);
  if (request.plan && before.without_place > 0)
    co_return fail(Code::kPrecondition,
                   "this is not possible: {} blocks need more chunk servers than would be left",
                   before.without_place);
  if (request.plan) output.line("these shards would be moved to other servers; nothing was done");
  if (request.plan || request.no_wait) co_return Result<void>();
  for (uint64_t left = before.shards(); left > 0;) {
    co_await env.sleep(kLookAtMovesEvery);
    auto view = co_await admin.change_servers(request.servers, Action::kTell);
    if (!view && !view.error().is(Code::kUnavailable)) co_return fail(std::move(view).error());
    if (view) left = view->shards();
  }
  output.object({{"empty", true}});
  output.line(fmt::format("empty: stop {0}, and then: dogfs admin remove {0}", names_of(before)));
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
