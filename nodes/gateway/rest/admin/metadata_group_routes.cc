// The groups over which the metadata are partitioned, over REST: `dogfs admin groups`.

#include <nlohmann/json.hpp>

#include "nodes/client/admin/group_steps.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/health/groups.h"

namespace dogfs::nodes::rest {
namespace {

using nlohmann::json;

Result<GroupId> metadata_group_in(const json& body) {
  TRY(number, number_of(body, "group", UINT16_MAX));
  if (number) return GroupId(static_cast<uint16_t>(*number));
  return fail(Code::kInvalid, R"(the body must have the member "group", a number)");
}

Task<Result<void>> change_metadata_groups(RestCall& call, GroupsChange change) {
  CO_TRY(view, co_await change_groups_patiently(call.env, call.admin, std::move(change)));
  co_return co_await call.answer({{"plan", view.plan}});
}

}  // namespace

Task<Result<void>> list_metadata_groups(RestCall& call) {
  CO_TRY(view, co_await call.admin.change_groups({}));
  json groups = json::array();
  for (const GroupSummary& group : view.groups) groups.push_back(group_json(group));
  co_return co_await call.answer({{"groups", groups}, {"auto", view.automatic}});
}

// A split cannot be undone. With the "at" of its plan, a repeated request does not split again.
Task<Result<void>> split_metadata_group(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(group, metadata_group_in(body));
  CO_TRY(at, number_of(body, "at", UINT16_MAX));
  GroupsChange split{.action = GroupsChange::Action::kSplit, .dry_run = true, .group = group};
  CO_TRY(planned, co_await call.admin.change_groups(split));
  if (at && *at != planned.at)
    co_return fail(Code::kPrecondition,
                   "metadata group {} would now split at {}, not at {}, so it may be split "
                   "already; look at the groups again",
                   group, planned.at, *at);
  if (!flag_of(body, "plan")) {
    split = {.action = GroupsChange::Action::kSplit, .at = planned.at};
    CO_TRY_VOID(co_await change_groups_patiently(call.env, call.admin, split));
  }
  co_return co_await call.answer({{"plan", planned.plan}, {"at", planned.at}});
}

Task<Result<void>> move_metadata_group(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(group, metadata_group_in(body));
  GroupsChange move{.action = GroupsChange::Action::kMove,
                    .dry_run = flag_of(body, "plan"),
                    .group = group,
                    .servers = body.value("servers", std::vector<std::string>())};
  co_return co_await change_metadata_groups(call, std::move(move));
}

Task<Result<void>> automate_metadata_groups(RestCall& call) {
  using enum GroupsChange::Action;
  CO_TRY(body, co_await call.read_json());
  if (!body.contains("enabled"))
    co_return fail(Code::kInvalid, R"(the body must have the member "enabled", true or false)");
  GroupsChange change{.action = flag_of(body, "enabled") ? kAutoOn : kAutoOff,
                      .dry_run = flag_of(body, "plan")};
  co_return co_await change_metadata_groups(call, std::move(change));
}

}  // namespace dogfs::nodes::rest
