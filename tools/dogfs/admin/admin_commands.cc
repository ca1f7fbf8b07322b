#include "tools/dogfs/admin/admin_commands.h"

#include <algorithm>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "core/base/outcome.h"
#include "nodes/client/group_admin.h"
#include "tools/dogfs/admin/admin_disks.h"
#include "tools/dogfs/admin/admin_servers.h"
#include "tools/dogfs/admin/admin_session.h"
#include "tools/dogfs/admin/clock_command.h"
#include "tools/dogfs/admin/groups_commands.h"
#include "tools/dogfs/admin/mounts_commands.h"
#include "tools/dogfs/admin/ok_to_stop.h"
#include "tools/dogfs/admin/stand_ins_command.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/dogfs/files/policy_command.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/session/security_session.h"

namespace dogfs::tool {
namespace {

using nlohmann::json;
using nodes::GroupAdmin;
using nodes::GroupMember;
using nodes::GroupView;

constexpr Duration kWaitLimit = std::chrono::minutes(5);
constexpr Duration kStartLimit = std::chrono::seconds(5);
constexpr Duration kLookEvery = std::chrono::milliseconds(200);

struct AdminRequest {
  std::string cluster;
  std::string member;
  std::string address;
  bool dry_run = false;
  bool no_wait = false;
  std::vector<std::string> servers;  // chunk servers
  bool cancel = false;
  bool lost = false;
  bool force = false;
};

// What a command works with; all of it outlives the command.
struct Session {
  Env& env;
  nodes::Client& client;
  GroupAdmin& admin;
  Output& output;
};

const char* role_of(const GroupView& view, const GroupMember& member) {
  return member.node == view.leader ? "leader" : "follower";
}

// Entries that the member does not have yet.
uint64_t lag_of(const GroupView& view, const GroupMember& member) {
  return view.last.value - std::min(member.match, view.last).value;
}

json as_json(const GroupView& view, const GroupMember& member) {
  json row{{"id", member.node.value},
           {"name", member.name},
           {"store", fmt::format("{:016x}", member.store.value)},
           {"address", member.address},
           {"role", role_of(view, member)},
           {"part", member.part},
           {"heard", member.heard},
           {"match", member.match.value},
           {"lag", lag_of(view, member)},
           {"progress", member.progress},
           {"disk_full", member.short_of_space}};
  if (member.memory_limit_bytes > 0)
    row["memory"] = {{"bytes", member.memory_bytes}, {"limit_bytes", member.memory_limit_bytes}};
  if (member.snapshot_bytes > 0)
    row["snapshot"] = {{"sent", member.snapshot_sent}, {"bytes", member.snapshot_bytes}};
  return row;
}

void show(Output& output, const GroupView& view) {
  json members = json::array();
  for (const auto& member : view.members) members.push_back(as_json(view, member));
  output.object({{"leader", view.leader.value},
                 {"term", view.term.value},
                 {"commit", view.commit.value},
                 {"last", view.last.value},
                 {"snapshot", view.snapshot.value},
                 {"changing", !view.settled()},
                 {"whole", view.silent().empty()},
                 {"members", members}});
  output.line(fmt::format("term {}, log to {}, committed to {}, snapshot at {}{}", view.term,
                          view.last, view.commit, view.snapshot,
                          view.settled() ? "" : "; a change of the members is in progress"));
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"NAME"},
               {"ID", kRight},
               {"STORE"},
               {"ADDRESS"},
               {"ROLE"},
               {"PART"},
               {"MATCH", kRight},
               {"LAG", kRight},
               {"STATE"}});
  for (const auto& member : view.members) {
    std::string state = member.node == view.leader || !member.heard ? "" : member.progress;
    if (member.heard && member.snapshot_bytes > 0)
      state += fmt::format(" {}%", 100 * member.snapshot_sent / member.snapshot_bytes);
    if (!member.heard) state = member.disk_hangs ? "disk hangs" : "silent";
    if (member.short_of_space) state += state.empty() ? "disk full" : ", disk full";
    table.add({member.name, fmt::to_string(member.node.value),
               fmt::format("{:016x}", member.store.value), member.address,
               member.heard ? role_of(view, member) : "unknown", member.part,
               fmt::to_string(member.match.value), fmt::to_string(lag_of(view, member)), state});
  }
  table.print(output);
  const std::string silent = view.silent();
  if (!silent.empty())
    output.line(
        fmt::format("the group is not whole: {} not heard; the log there says why", silent));
}

Task<Result<void>> group(Session session, AdminRequest) {
  CO_TRY(view, co_await session.admin.view_of_next_leader());
  show(session.output, view);
  co_return Result<void>();
}

Task<Result<void>> disks(Session session, AdminRequest) {
  CO_TRY(view, co_await session.admin.view_of_next_leader());
  CO_TRY(status, co_await session.client.cluster_status());
  show_disks(session.output, std::move(view.disks), status.map);
  co_return Result<void>();
}

// The other groups need the server until they have moved off it.
bool groups_have_left(const nodes::GroupView& view, const nodes::GroupChange& change) {
  const NodeId leaver = change.remove.node;
  return !leaver || std::ranges::none_of(view.groups, [&](const nodes::GroupSummary& group) {
    const bool has_it = leaver != change.add.node &&
                        std::ranges::count(group.voters, leaver, &proto::GroupVoter::node) > 0;
    return group.id != kRootGroup && (has_it || group.moving);
  });
}

// For this change alone: another may be under way, for as long as a newcomer is silent.
Task<Result<void>> wait_until_done(Env& env, GroupAdmin& admin, Output& output,
                                   nodes::GroupChange change) {
  const Instant end = env.now() + kWaitLimit;
  while (env.now() < end) {
    const auto view = co_await admin.view();
    if (view && change.done_in(*view) && groups_have_left(*view, change)) {
      show_admin_done(output);
      co_return Result<void>();
    }
    co_await env.sleep(kLookEvery);
  }
  co_return fail(Code::kUnavailable,
                 "the change goes on, but was not done within {} s; keep the servers running, and "
                 "see: dogfs admin group, and dogfs admin groups",
                 to_ms(kWaitLimit) / 1000);
}

// A new server may have been started a moment ago. Until it has found its cluster it has no store;
// then it closes its connections and begins anew.
Task<Result<GroupMember>> wait_until_started(Env& env, GroupAdmin& admin, Address address) {
  const Instant end = env.now() + kStartLimit;
  for (;;) {
    auto there = co_await admin.meant({.add = address, .remove = {}});
    if (there && there->add.store) co_return std::move(there->add);
    if (!there && !is_transient(there.error())) co_return fail(there.error());
    if (env.now() >= end && !there)
      co_return fail(Code::kUnavailable,
                     "no metadata server answers at {}: start it there, with --join ({})",
                     address.to_string(), there.error().message);
    if (env.now() >= end)
      co_return fail(Code::kUnavailable,
                     "the server at {} belongs to no cluster yet: its --join names no metadata "
                     "server that answers; its log tells more",
                     address.to_string());
    co_await env.sleep(kLookEvery);
  }
}

Task<Result<nodes::GroupChange>> find_both(Env& env, GroupAdmin& admin, GroupAdmin::Change change) {
  nodes::GroupChange meant;
  if (!change.remove.empty()) {
    CO_TRY(found, co_await admin.meant({.add = {}, .remove = change.remove}));
    meant.remove = std::move(found.remove);
  }
  if (change.add) {
    CO_TRY(started, co_await wait_until_started(env, admin, *change.add));
    meant.add = std::move(started);
  }
  co_return meant;
}

// A server that joins by itself changes the group, too: then this change waits for its turn.
Task<Result<std::vector<std::string>>> begin(Env& env, GroupAdmin& admin,
                                             GroupAdmin::Change change) {
  const Instant end = env.now() + kStartLimit;
  for (;;) {
    auto plan = co_await admin.change(change);
    const bool waits = !plan && is_transient_refusal(plan.error()) && change.add;
    if (!waits || env.now() >= end) co_return plan;
    co_await env.sleep(kLookEvery);
  }
}

// What the group would do, and nobody can have meant, or would refuse with less of a name. A server
// that joined by itself a moment ago made the number of voters even; then one may go for it. Of an
// odd number, a vote would be lost.
Result<void> check_meant(const GroupView& view, const nodes::GroupChange& meant) {
  const auto& [add, remove] = meant;
  if (!remove.node) return {};
  const auto is = [](const GroupMember& one) {
    return [&one](const GroupMember& m) { return m.node == one.node && m.store == one.store; };
  };
  std::vector<GroupMember> voters = view.members;
  std::erase_if(voters, [](const GroupMember& member) { return member.part != "voter"; });
  if (!add.node && voters.size() == 1 && is(remove)(voters.front()) && !remove.name.empty())
    return fail(Code::kPrecondition, "{} is the last voter; a group needs one", remove.name);
  const auto added = std::ranges::find_if(voters, is(add));
  if (added == voters.end() || is(add)(remove) || voters.size() % 2 == 0) return {};
  return fail(Code::kExists, "{} is a member already; to take {} out: dogfs admin remove {}",
              added->name, remove.name, remove.name);
}

// A server that was started with a new token a moment ago is about to get a new key.
Task<Result<void>> check_not_revoked(Env& env, nodes::SecurityAdmin& admin, GroupMember server) {
  for (const Instant end = env.now() + kStartLimit;; co_await env.sleep(kLookEvery)) {
    CO_TRY(report, co_await admin.report());
    bool known = false;
    bool valid = false;
    for (const auto& [key, pin] : report.state.servers) {
      known = known || pin.node == server.node;
      valid = valid || (pin.node == server.node && pin.valid());
    }
    if (valid || !known || report.state.mode != trust::Mode::kRequire) co_return Result<void>();
    if (env.now() >= end)
      co_return fail(Code::kDenied,
                     "the key of {} was revoked; start that server with a new token first: dogfs "
                     "admin token create --role meta",
                     server.name);
  }
}

Task<Result<void>> change(Session session, AdminRequest request) {
  auto& [env, client, admin, output] = session;
  GroupAdmin::Change change{.add = {}, .remove = request.member, .dry_run = request.dry_run};
  change.force = request.force;
  if (!request.address.empty()) {
    CO_TRY(address, Address::parse(request.address));
    change.add = address;
  }
  CO_TRY(meant, co_await find_both(env, admin, change));
  CO_TRY(view, co_await admin.view_of_next_leader());
  CO_TRY_VOID(check_meant(view, meant));
  if (change.add && view.security == trust::Mode::kRequire) {
    CO_TRY(target, find_cluster(request.cluster));
    CO_TRY_VOID(co_await with_security_admin(env, target.client_options(),
                                             [&](Env& own, nodes::SecurityAdmin& security) {
                                               return check_not_revoked(own, security, meant.add);
                                             }));
  }
  CO_TRY(plan, co_await begin(env, admin, std::move(change)));
  if (view.security != trust::Mode::kOff && meant.remove.node &&
      meant.remove.node != meant.add.node)
    plan.push_back(
        fmt::format("the key of {} is revoked. Its disk holds the authority's key: erase the disk, "
                    "or run dogfs admin authority replace",
                    meant.remove.name));
  show_admin_plan(output, plan, request.dry_run);
  if (request.dry_run || request.no_wait) co_return Result<void>();
  co_return co_await wait_until_done(env, admin, output, std::move(meant));
}

Task<Result<void>> revoke_gone_server(nodes::SecurityAdmin& admin, Output& output,
                                      AdminRequest request) {
  CO_TRY(plan, co_await admin.revoke(request.member, {.dry_run = request.dry_run}));
  plan.lines.insert(plan.lines.begin(), request.member + " counts as gone already");
  show_admin_plan(output, plan.lines, request.dry_run);
  if (!request.dry_run) show_admin_done(output);
  co_return Result<void>();
}

// A dead chunk server counts as gone once no block needs it, and keeps its key in case it returns.
bool is_gone_chunk_server(const placement::ClusterMap& map, std::string_view name) {
  return map.find(name) == nullptr && std::ranges::any_of(map.nodes(), [name](const auto& row) {
           return row.second.kind == placement::NodeKind::kChunk && row.second.name == name;
         });
}

Task<Result<void>> remove(Session session, AdminRequest request) {
  CO_TRY(status, co_await session.client.cluster_status());
  if (is_gone_chunk_server(status.map, request.member)) {
    CO_TRY(view, co_await session.admin.view_of_next_leader());
    CO_TRY(target, find_cluster(request.cluster));
    if (view.security != trust::Mode::kOff)
      co_return co_await with_security_admin(
          session.env, target.client_options(), [&](Env&, nodes::SecurityAdmin& admin) {
            return revoke_gone_server(admin, session.output, request);
          });
  }
  const placement::Node* const node = status.map.find(std::string_view(request.member));
  const bool chunk = node != nullptr && node->kind == placement::NodeKind::kChunk;
  if (!chunk && request.lost)
    co_return fail(Code::kInvalid, "--lost goes with a chunk server, and {} is none",
                   request.member);
  if (!chunk) co_return co_await change(session, std::move(request));
  if (request.dry_run)
    co_return co_await report_removal_safety(session.env, session.client, session.admin,
                                             session.output, request.member, request.lost);
  co_return co_await remove_chunk_server(
      session.admin, session.output,
      {.server = request.member, .lost = request.lost, .force = request.force});
}

Task<Result<void>> ok_to_stop(Session session, AdminRequest request) {
  return answer_ok_to_stop({session.env, session.client, session.output}, session.admin,
                           std::move(request.servers));
}

Task<Result<void>> drain_servers(Session session, AdminRequest request) {
  return drain(session.env, session.admin, session.output,
               {.servers = std::move(request.servers),
                .plan = request.dry_run,
                .cancel = request.cancel,
                .no_wait = request.no_wait});
}

Task<Result<void>> transfer(Session session, AdminRequest request) {
  Output& output = session.output;
  CO_TRY(plan, co_await session.admin.transfer(request.member, request.dry_run));
  show_admin_plan(output, plan, request.dry_run);
  if (request.dry_run) co_return Result<void>();
  show_admin_done(output);
  co_return Result<void>();
}

Task<Result<void>> upgrade(Session session, AdminRequest request) {
  CO_TRY(plan, co_await session.admin.upgrade(request.dry_run));
  show_admin_plan(session.output, plan, request.dry_run);
  co_return Result<void>();
}

Task<Result<void>> accept_rollback(Session session, AdminRequest request) {
  CO_TRY(view, co_await session.admin.view_of_next_leader());
  if (view.repair.rollback.empty())
    co_return fail(Code::kPrecondition,
                   "there is no rollback to accept; dogfs status shows the state");
  if (!request.dry_run) CO_TRY_VOID(co_await session.admin.accept_rollback());
  show_admin_plan(session.output,
                  {"found: " + view.repair.rollback,
                   "given up: every change since the copy of the metadata was made",
                   "kept: the shards of newer files, without names; dogfs admin rescue reads them",
                   "then: the cluster takes writes again, and no block number is used twice",
                   "never start the metadata servers from their newer disks afterwards"},
                  request.dry_run);
  co_return Result<void>();
}

using Perform = Task<Result<void>> (*)(Session, AdminRequest);

void run(Output& output, const AdminRequest& request, Perform perform) {
  run_admin_command(output, request.cluster, [&](Context context, GroupAdmin& admin) {
    return perform({context.env, context.client, admin, output}, request);
  });
}

struct AdminCommand {
  CLI::App* app;
  std::shared_ptr<AdminRequest> request;
};

AdminCommand add(CLI::App& admin, Output& output, const std::string& name, const std::string& what,
                 Perform perform) {
  AdminCommand command{admin.add_subcommand(name, what), std::make_shared<AdminRequest>()};
  output.add_json_option(*command.app);
  add_cluster_option(*command.app, command.request->cluster);
  command.app->callback(
      [&output, request = command.request, perform] { run(output, *request, perform); });
  return command;
}

std::string must_say_something(const std::string& text) {
  return text.empty() ? "must not be empty" : "";
}

void add_member(const AdminCommand& command, const std::string& what) {
  command.app->add_option("MEMBER", command.request->member, what)
      ->required()
      ->check(must_say_something);
}

void add_address(const AdminCommand& command) {
  command.app
      ->add_option("ADDRESS", command.request->address,
                   "host:port of a running metadata server that is not a member")
      ->required()
      ->check(must_say_something);
}

void add_dry_run(const AdminCommand& command, bool waits) {
  command.app->add_flag("--dry-run", command.request->dry_run,
                        "Show what would be done, and do nothing");
  if (waits)
    command.app->add_flag("--no-wait", command.request->no_wait,
                          "Return when the change has begun");
}

void add_servers(const AdminCommand& command, const std::string& what) {
  command.app->add_option("SERVER", command.request->servers, what)->required();
}

void add_chunk_commands(CLI::App& admin, Output& output) {
  const AdminCommand stop =
      add(admin, output, "ok-to-stop",
          "Tell whether data can be read and written without these servers", ok_to_stop);
  add_servers(stop, "Servers, or all of a zone or machine: chunk-2, meta-1, zone:a, machine:hosta");
  const AdminCommand empty =
      add(admin, output, "drain", "Empty chunk servers, or one disk given as SERVER:DIRECTORY",
          drain_servers);
  add_servers(empty, "Chunk servers: chunk-2");
  empty.app->add_flag("--plan,--dry-run", empty.request->dry_run,
                      "Show what would be moved, and do nothing");
  empty.app->add_flag("--cancel", empty.request->cancel,
                      "Cancel the drain; the servers take shards again");
  empty.app->add_flag("--no-wait", empty.request->no_wait, "Return when the drain has begun");
}

}  // namespace

void add_admin_commands(CLI::App& admin, Output& output) {
  add(admin, output, "group", "Show the metadata servers: roles, log, lag", group);
  add_groups_commands(admin, output);
  add_mounts_commands(admin, output);

  add(admin, output, "disks", "Show the disks of the chunk servers: state, space, shards", disks);

  const AdminCommand enter =
      add(admin, output, "add", "Add a metadata server to the group", change);
  add_address(enter);
  add_dry_run(enter, true);
  const AdminCommand leave =
      add(admin, output, "remove", "Remove a metadata or chunk server", remove);
  add_member(leave, "Name or id: meta-3, 3, chunk-2");
  add_dry_run(leave, true);
  leave.app->add_flag("--lost", leave.request->lost,
                      "The chunk server is permanently lost: rebuild its shards at once");
  leave.app->add_flag("--force", leave.request->force, "Proceed even if files become unreadable");
  add_chunk_commands(admin, output);
  const AdminCommand swap = add(admin, output, "replace", "Replace a metadata server", change);
  add_member(swap, "Name or id of the server that leaves");
  add_address(swap);
  add_dry_run(swap, true);
  swap.app->add_flag("--force", swap.request->force, "Also if the new server lacks the master key");
  const AdminCommand lead =
      add(admin, output, "transfer", "Hand leadership to another metadata server", transfer);
  add_member(lead, "Name or id of the new leader");
  add_dry_run(lead, false);
  const AdminCommand raise =
      add(admin, output, "upgrade", "Raise the cluster version, once all servers run this build",
          upgrade);
  add_dry_run(raise, false);
  add_dry_run(add(admin, output, "accept-loss",
                  "Go on with metadata that were restored from an old copy", accept_rollback),
              false);
  add_policy_command(admin, output);
  add_placement_command(admin, output);
  add_inline_command(admin, output);
  add_clock_command(admin, output);
  add_stand_ins_command(admin, output);
}

}  // namespace dogfs::tool
