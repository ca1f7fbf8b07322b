#include "nodes/client/admin/group_steps.h"

#include <algorithm>

#include "core/namespace/api/slots.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kGroupStepLimit = waits::kSurvey;
constexpr Duration kAskGroupsEvery = 50ms;
constexpr size_t kSettledVotersMax = 5;  // the root group's leader shrinks larger groups

bool may_retry_request(const Result<GroupsView>& answer) {
  return !answer && (answer.error().is(Code::kUnavailable) || answer.error().is(Code::kUnknown));
}

}  // namespace

Task<Result<GroupsView>> change_groups_patiently(Env& env, GroupAdmin& admin, GroupsChange change) {
  std::optional<Error> doubt;  // an earlier kUnknown, which a later refusal must not hide
  for (const Instant end = env.now() + kGroupStepLimit;; co_await env.sleep(kAskGroupsEvery)) {
    auto answer = co_await admin.change_groups(change);
    if (!may_retry_request(answer)) co_return answer;
    if (answer.error().is(Code::kUnknown)) doubt = answer.error();
    if (env.now() >= end) co_return fail(doubt.value_or(answer.error()));
  }
}

Task<Result<void>> split_groups(Env& env, GroupAdmin& admin, GroupsChange change,
                                SplitWatcher watcher) {
  GroupsChange question = change;
  question.action = GroupsChange::Action::kSplit;
  question.dry_run = true;
  for (size_t splits = 0; splits < metadata::kGroupsMax; ++splits) {
    CO_TRY(planned, co_await change_groups_patiently(env, admin, question));
    if (planned.at == 0 && change.into == 0)
      co_return fail(Code::kPrecondition, "there is nothing to split; see: dogfs admin groups");
    if (planned.at == 0) co_return Result<void>();
    watcher(planned);
    if (change.dry_run) co_return Result<void>();
    const GroupsChange split{.action = GroupsChange::Action::kSplit, .at = planned.at};
    CO_TRY_VOID(co_await change_groups_patiently(env, admin, split));
    if (change.into == 0) co_return Result<void>();
  }
  co_return fail(Code::kUnavailable, "the splits do not lead to {} groups; see: dogfs admin groups",
                 change.into);
}

Task<Result<void>> wait_for_groups(Env& env, GroupAdmin& admin, Duration limit,
                                   GroupsCondition holds) {
  for (const Instant end = env.now() + limit;; co_await env.sleep(kAskGroupsEvery)) {
    const auto view = co_await admin.change_groups({});
    if (view && holds(*view)) co_return Result<void>();
    if (!view && !may_retry_request(view)) co_return fail(view.error());
    if (env.now() >= end)
      co_return fail(Code::kDeadline,
                     "the change goes on, but was not done within {} s; see: dogfs admin groups",
                     limit / 1s);
  }
}

bool groups_are_settled(const GroupsView& view) {
  return std::ranges::all_of(view.groups, [](const GroupSummary& group) {
    const bool small = group.id == kRootGroup || group.voters.size() <= kSettledVotersMax;
    return group.available && !group.moving && small;
  });
}

}  // namespace dogfs::nodes
