#include "tools/dogfs/cluster_commands/cluster_groups.h"

#include <algorithm>

#include "core/base/words.h"
#include "nodes/client/admin/group_steps.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/dogfs/session/group_session.h"

namespace dogfs::tool {
namespace {

constexpr Duration kGroupsSettleLimit = std::chrono::minutes(5);
constexpr Duration kGroupsElectLimit = 20s;
constexpr Duration kLookAtGroupsEvery = 50ms;

using GroupsWork = std::function<Task<Result<void>>(Env&, nodes::GroupAdmin&)>;

Result<void> work_on_groups(const LocalCluster& cluster, const GroupsWork& work) {
  const nodes::ClientOptions options = ClusterTarget::of(cluster).client_options();
  const auto body = [&](Env& env, nodes::Client&) {
    return with_group_admin(env, options,
                            [&env, &work](nodes::GroupAdmin& admin) { return work(env, admin); });
  };
  int signal = 0;
  TRY_VOID(run_as_owner(cluster, body, &signal));
  if (signal == 0) return {};
  return fail(Code::kUnavailable,
              "interrupted; the servers stay up, and `dogfs admin groups` shows their groups");
}

Task<Result<void>> split_and_settle(Env& env, nodes::GroupAdmin& admin, uint32_t groups) {
  const nodes::GroupsChange change{.action = nodes::GroupsChange::Action::kSplit, .into = groups};
  CO_TRY_VOID(co_await nodes::split_groups(env, admin, change, [](const nodes::GroupsView&) {}));
  co_return co_await nodes::wait_for_groups(env, admin, kGroupsSettleLimit,
                                            nodes::groups_are_settled);
}

Result<void> check_groups_expected(const LocalCluster& cluster, size_t groups,
                                   std::optional<uint32_t> expected) {
  if (!expected || *expected == groups) return {};
  const std::string next =
      *expected > groups ? fmt::format(", or run: dogfs admin groups split --into {}", *expected)
                         : ": dogfs admin groups can split groups, but not merge them";
  return fail(Code::kPrecondition,
              "the cluster in {} runs with {}, and `up` does not change that; leave --groups out{}",
              cluster.directory().string(), counted(groups, "group"), next);
}

// Polls until every group has a leader, with a status request that older releases also support.
Task<Result<void>> wait_for_group_leaders(Env& env, nodes::GroupAdmin& admin, LocalCluster cluster,
                                          std::optional<uint32_t> expected) {
  for (const Instant end = env.now() + kGroupsElectLimit;; co_await env.sleep(kLookAtGroupsEvery)) {
    const auto view = co_await admin.view();
    if (view && std::ranges::all_of(view->groups, &nodes::GroupSummary::available))
      co_return check_groups_expected(cluster, std::max<size_t>(view->groups.size(), 1), expected);
    if (env.now() < end) continue;
    if (!view) co_return fail(view.error());
    co_return fail(Code::kDeadline,
                   "the servers run, but a group has no leader after {} s; see: dogfs status",
                   kGroupsElectLimit / 1s);
  }
}

}  // namespace

Result<void> partition_cluster(const LocalCluster& cluster, uint32_t groups) {
  if (groups <= 1) return {};
  return work_on_groups(cluster, [&](Env& env, nodes::GroupAdmin& admin) {
    return split_and_settle(env, admin, groups);
  });
}

Result<void> await_cluster_groups(const LocalCluster& cluster, std::optional<uint32_t> expected) {
  return work_on_groups(cluster, [&](Env& env, nodes::GroupAdmin& admin) {
    return wait_for_group_leaders(env, admin, cluster, expected);
  });
}

}  // namespace dogfs::tool
