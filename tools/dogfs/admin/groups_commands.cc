#include "tools/dogfs/admin/groups_commands.h"

#include <algorithm>
#include <charconv>
#include <memory>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/base/words.h"
#include "nodes/client/admin/group_steps.h"
#include "nodes/health/groups.h"
#include "tools/dogfs/admin/admin_session.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/text/entry_text.h"
#include "tools/dogfs/cli/text/table.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/group_session.h"

namespace dogfs::tool {
namespace {

using nodes::GroupsChange;
using nodes::GroupSummary;
using nodes::GroupsView;
using GroupsAction = GroupsChange::Action;

constexpr Duration kGroupMoveLimit = std::chrono::minutes(5);
constexpr const char* kLargestGroup = "largest";

struct GroupsRequest {
  GroupsAction action = GroupsAction::kShow;  // kAutoOn also covers `auto off`
  std::string cluster;
  std::string group;
  std::optional<uint64_t> into;
  std::vector<std::string> servers;
  std::string setting;
  bool dry_run = false;
  bool no_wait = false;
};

Result<GroupId> parse_group_id(std::string_view text) {
  uint16_t slot = 0;
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, slot);
  if (read.ec == std::errc() && read.ptr == end) return GroupId(slot);
  return fail(Code::kInvalid, "'{}' is not a group; give a number that dogfs admin groups lists",
              text);
}

Result<GroupsChange> groups_change_of(const GroupsRequest& request) {
  GroupsChange change{
      .action = request.action, .dry_run = request.dry_run, .servers = request.servers};
  const bool splits_one = request.action == GroupsAction::kSplit && request.group != kLargestGroup;
  if (splits_one || request.action == GroupsAction::kMove) {
    TRY(id, parse_group_id(request.group));
    change.group = id;
  }
  if (request.into) {
    if (splits_one)
      return fail(Code::kInvalid,
                  "--into counts the groups of the whole cluster; leave it or GROUP out");
    TRY_VOID(check_group_count("--into", *request.into));
    change.into = static_cast<uint32_t>(*request.into);
  }
  if (request.action != GroupsAction::kAutoOn || request.setting == "on") return change;
  if (request.setting != "off")
    return fail(Code::kInvalid, "'{}' is neither on nor off", request.setting);
  change.action = GroupsAction::kAutoOff;
  return change;
}

void show_metadata_groups(Output& output, const GroupsView& view) {
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"GROUP", kRight},
               {"LEADER"},
               {"MEMBERS"},
               {"ROWS", kRight},
               {"MEMORY", kRight},
               {"LOAD", kRight},
               {"STATE"}});
  for (const GroupSummary& group : view.groups) {
    nlohmann::json row = nodes::group_json(group);
    row["auto"] = view.automatic;
    output.object(row);
    const char* state = group.moving ? "moving" : "ok";
    const auto known = [&](const std::string& figure) { return group.available ? figure : "-"; };
    table.add({fmt::to_string(group.id.value),
               group.available ? printable(group.leader_name()) : "-",
               printable(fmt::format("{}", fmt::join(group.voter_names(), ","))),
               known(fmt::to_string(group.rows)), known(size_in_words(group.memory_bytes)),
               known(fmt::format("{}/s", group.load)), group.available ? state : "no quorum"});
  }
  table.print(output);
  output.line(fmt::format("{}; auto is {}", counted(view.groups.size(), "group"),
                          view.automatic ? "on" : "off"));
}

Result<void> check_groups_change(const GroupsView& now, const GroupsChange& change) {
  if (change.group && std::ranges::count(now.groups, *change.group, &GroupSummary::id) == 0)
    return fail(Code::kNotFound, "there is no group {}; see: dogfs admin groups",
                change.group->value);
  if (change.into != 0 && change.into < now.groups.size())
    return fail(Code::kPrecondition, "--into {}: there are {} groups, and groups do not merge",
                change.into, now.groups.size());
  return {};
}

Task<Result<void>> split_with_plans(Context context, nodes::GroupAdmin& admin, GroupsChange change,
                                    size_t groups) {
  if (change.into == groups) {
    show_admin_plan(context.output,
                    {fmt::format("nothing to split: the cluster has {}", counted(groups, "group"))},
                    change.dry_run);
    co_return Result<void>();
  }
  co_return co_await nodes::split_groups(context.env, admin, change, [&](const GroupsView& next) {
    std::vector<std::string> plan = next.plan;
    if (change.dry_run && change.into > groups + 1)
      plan.push_back(fmt::format("then: {}, to have {} groups",
                                 counted(change.into - groups - 1, "more split"), change.into));
    show_admin_plan(context.output, plan, change.dry_run);
  });
}

Task<Result<void>> change_after_plan(Context context, nodes::GroupAdmin& admin,
                                     GroupsChange change) {
  GroupsChange question = change;
  question.dry_run = true;
  CO_TRY(planned, co_await nodes::change_groups_patiently(context.env, admin, question));
  show_admin_plan(context.output, planned.plan, change.dry_run);
  if (change.dry_run) co_return Result<void>();
  CO_TRY_VOID(co_await nodes::change_groups_patiently(context.env, admin, change));
  co_return Result<void>();
}

bool has_moved(const GroupsView& view, const GroupsChange& move) {
  return std::ranges::any_of(view.groups, [&](const GroupSummary& group) {
    return group.id == move.group && group.has_settled_voters(move.servers);
  });
}

// The first request is not repeated, so that a cluster which is down is reported at once.
Task<Result<void>> perform_groups(Context context, nodes::GroupAdmin& admin, GroupsChange change,
                                  bool waits) {
  CO_TRY(now, co_await admin.change_groups({}));
  if (change.action == GroupsAction::kShow) {
    show_metadata_groups(context.output, now);
    co_return Result<void>();
  }
  CO_TRY_VOID(check_groups_change(now, change));
  if (change.action == GroupsAction::kSplit) {
    CO_TRY_VOID(co_await split_with_plans(context, admin, change, now.groups.size()));
  } else {
    CO_TRY_VOID(co_await change_after_plan(context, admin, change));
  }
  if (change.dry_run || !waits) co_return Result<void>();
  if (change.action == GroupsAction::kMove) {
    const auto moved = [&](const GroupsView& view) { return has_moved(view, change); };
    CO_TRY_VOID(co_await nodes::wait_for_groups(context.env, admin, kGroupMoveLimit, moved));
  }
  show_admin_done(context.output);
  co_return Result<void>();
}

void run_groups_command(Output& output, const GroupsRequest& request) {
  const auto change = groups_change_of(request);
  if (!change) return output.error(change.error());
  run_admin_command(output, request.cluster, [&](Context context, nodes::GroupAdmin& admin) {
    return perform_groups(context, admin, *change, !request.no_wait);
  });
}

struct GroupsCommand {
  Command command;
  std::shared_ptr<GroupsRequest> request;
};

GroupsCommand add_groups_command(CLI::App& parent, Output& output, const std::string& name,
                                 const std::string& what, GroupsAction action) {
  GroupsCommand made{Command(parent, name, what), std::make_shared<GroupsRequest>()};
  made.request->action = action;
  add_session_options(made.command.app(), output, made.request->cluster);
  if (action != GroupsAction::kShow)
    made.command.flag("--dry-run", made.request->dry_run,
                      "Show what would be done, and do nothing");
  made.command.on_run([&output, request = made.request] { run_groups_command(output, *request); });
  return made;
}

}  // namespace

void add_groups_commands(CLI::App& admin, Output& output) {
  GroupsCommand show = add_groups_command(
      admin, output, "groups", "Show, split and move the groups of metadata", GroupsAction::kShow);
  CLI::App& groups = show.command.may_have_subcommand().app();

  GroupsCommand split = add_groups_command(
      groups, output, "split", "Split a group in two; this cannot be undone", GroupsAction::kSplit);
  split.request->group = kLargestGroup;
  split.command.argument("GROUP", split.request->group, "Its number", kLargestGroup)
      .number("--into", split.request->into, "Split until the cluster has so many groups");

  GroupsCommand move = add_groups_command(
      groups, output, "move", "Put a group on other metadata servers", GroupsAction::kMove);
  move.command.argument("GROUP", move.request->group, "Its number")
      .arguments("SERVER", move.request->servers, "All its future members, by name or id")
      .flag("--no-wait", move.request->no_wait, "Return when the move has begun");

  GroupsCommand automatic = add_groups_command(
      groups, output, "auto", "Let groups split and move by size and load", GroupsAction::kAutoOn);
  automatic.command.argument("SETTING", automatic.request->setting, "on or off");
}

}  // namespace dogfs::tool
