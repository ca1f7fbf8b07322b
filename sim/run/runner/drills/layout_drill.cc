// Tests that metadata groups are spread over machines and zones (drill.h).
#include <algorithm>
#include <functional>
#include <iterator>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "nodes/client/admin/group_steps.h"
#include "nodes/health/examination.h"
#include "sim/check/groups/group_layout.h"
#include "sim/run/cluster/server_sites.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/groups/partition_operator.h"

namespace dogfs::sim {
namespace {

constexpr Duration kDrillReplaceAfter = 5s;
constexpr Duration kLaidOutWithin = 90s;
constexpr Duration kLookAtLayoutEvery = 250ms;
constexpr Duration kLayoutRestsAfter = 6s;  // more than the pause between two automatic moves

ClusterShape generate_layout_shape(Random random) {
  ClusterShape shape;
  shape.metadata = static_cast<uint32_t>(random.between(6, 8));
  shape.chunk = 1;
  shape.policy = "rep-1";
  shape.groups.count = static_cast<uint32_t>(random.between(4, 5));
  shape.groups.early = true;
  shape.groups.machines = static_cast<uint32_t>(random.between(3, 5));
  shape.groups.zones = random.chance(1, 2) ? 3 : 0;
  shape.groups.replace_after = kDrillReplaceAfter;
  return shape;
}

class LayoutDrill {
 public:
  LayoutDrill(uint64_t seed, const RunOptions& options)
      : random_(seed ^ 0x51735),
        shape_(generate_layout_shape(random_.fork("shape"))),
        fixture_(seed, shape_, options) {}

  RunResult run() {
    fixture_.cluster().start();
    if (step("splits the metadata", &LayoutDrill::split) && await_layout("after the split") &&
        step("moves a group to neighbours", &LayoutDrill::colocate_servers) &&
        step("turns auto on", &LayoutDrill::automate) && await_layout("with auto on") &&
        await_stable_layout() && lose_member() && fixture_.admits_after(OperatorStep::kGroups))
      ++fixture_.tally()["drill_members_replaced"];
    return fixture_.result();
  }

 private:
  using Action = nodes::GroupsChange::Action;

  bool step(std::string_view what, Task<> (LayoutDrill::*work)(OperatorClients)) {
    return fixture_.perform(what, std::bind_front(work, this));
  }

  bool object(std::string_view text) {
    fixture_.violations().add(Oracle::kGroupLayout, "{}", text);
    return false;
  }

  // Returns the running servers and each group's members, including those joining or leaving.
  SeenLayout seen() {
    SeenLayout layout;
    for (uint32_t number = 1; number <= shape_.metadata; ++number) {
      if (!fixture_.cluster().metadata()[number - 1]->up()) continue;
      const ServerSite site = site_of_server(shape_, number);
      layout.running[NodeId(number)] = {site.machine, site.zone.empty() ? site.machine : site.zone};
    }
    for (const auto& [id, group] : fixture_.watch().groups()) {
      if (id == kRootGroup) continue;
      std::set<NodeId>& voters = layout.voters[id];
      for (const raft::Member& member : group.configuration.members()) voters.insert(member.node);
    }
    return layout;
  }

  bool await_layout(std::string_view when) {
    const Instant end = fixture_.world().now() + kLaidOutWithin;
    for (;; fixture_.world().run_for(kLookAtLayoutEvery)) {
      const std::string flaw = find_layout_violation(seen());
      if (flaw.empty()) return true;
      if (fixture_.world().now() >= end) return object(fmt::format("{}, {}", when, flaw));
    }
  }

  bool await_stable_layout() {
    const Instant end = fixture_.world().now() + kLaidOutWithin;
    auto last = seen().voters;
    for (Instant since = fixture_.world().now();
         fixture_.world().now() - since < kLayoutRestsAfter;) {
      if (fixture_.world().now() >= end) return object("the groups never stop moving");
      fixture_.world().run_for(kLookAtLayoutEvery);
      if (const auto now = seen().voters; now != std::exchange(last, now))
        since = fixture_.world().now();
    }
    return true;
  }

  Task<> split(OperatorClients clients) {
    PartitionOperator person(clients.env, clients.admin.connections(),
                             fixture_.cluster().metadata_addresses(), shape_.groups, [] {});
    co_await person.prepare();
  }

  // Moves a group onto two servers of one machine. The status must warn if the cluster has zones.
  Task<> colocate_servers(OperatorClients clients) {
    const GroupId group = fixture_.watch().groups().rbegin()->first;
    const nodes::GroupsChange move{
        .action = Action::kMove, .group = group, .servers = {"meta-1", "meta-2", "meta-3"}};
    const auto arrived = [&](const nodes::GroupsView& view) {
      return view.groups.back().has_settled_voters(move.servers);
    };
    if (!co_await nodes::change_groups_patiently(clients.env, clients.admin, move) ||
        !co_await nodes::wait_for_groups(clients.env, clients.admin, kLaidOutWithin, arrived)) {
      object("a group does not move to the servers that the operator names");
      co_return;
    }
    co_await clients.env.sleep(1500ms);
    if (seen().voters.at(group) != std::set{NodeId(1), NodeId(2), NodeId(3)})
      object("with auto off, a group leaves the servers that the operator named");
    if (shape_.groups.zones == 0) co_return;
    const auto health = co_await nodes::examine_health(clients.env, clients.client, clients.admin);
    const auto warns = [](const nodes::Finding& found) { return found.code == "GROUP_NOT_SPREAD"; };
    if (!health || std::ranges::none_of(health->findings, warns))
      object("the status does not warn of a group with its majority in one zone");
  }

  Task<> automate(OperatorClients clients) {
    const nodes::GroupsChange on{.action = Action::kAutoOn};
    if (!co_await nodes::change_groups_patiently(clients.env, clients.admin, on))
      object("auto on is refused");
  }

  bool lose_member() {
    const auto before = seen().voters;
    const std::set<NodeId>& voters = before.begin()->second;
    const NodeId victim =
        *std::next(voters.begin(), static_cast<int>(random_.below(voters.size())));
    fixture_.cluster().metadata()[victim.value - 1]->power_off();
    fixture_.world().run_for(kDrillReplaceAfter - 500ms);
    if (seen().voters != before)
      return object(fmt::format("node {} is replaced before its time is over", victim.value));
    return await_layout("after the loss of a server");
  }

  Random random_;
  const ClusterShape shape_;
  DrillFixture fixture_;
};

}  // namespace

RunResult run_layout_drill(uint64_t seed, const RunOptions& options) {
  return LayoutDrill(seed, options).run();
}

}  // namespace dogfs::sim
