#include "nodes/client/admin/group_steps.h"

#include <algorithm>

#include "core/base/outcome.h"
#include "core/namespace/api/slots.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kGroupStepLimit = waits::kSurvey;
constexpr Duration kAskGroupsEvery = 50ms;
constexpr size_t kSettledVotersMax = 5;  // the root group's leader shrinks larger groups

}  // namespace

Task<Result<GroupsView>> change_groups_patiently(Env& env, GroupAdmin& admin, GroupsChange change) {
  const RequestKind kind = change.dry_run ? RequestKind::kHarmless : RequestKind::kAppliedOnce;
  Applied applied = Applied::kNo;
  for (const Instant end = env.now() + kGroupStepLimit;; co_await env.sleep(kAskGroupsEvery)) {
    auto answer = co_await admin.change_groups(change);
    if (answer) co_return answer;
    NextStep next = next_step(std::move(answer).error(), kind, applied);
    if (next.remedy == Remedy::kGiveUp || env.now() >= end) co_return fail(std::move(next.report));
    applied = next.applied;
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
    if (!view && !is_transient(view.error())) co_return fail(view.error());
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
