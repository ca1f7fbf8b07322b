#include "sim/run/workloads/groups/removal_test_case.h"

#include <algorithm>
#include <utility>

#include <fmt/ranges.h>

#include "core/env/env.h"
#include "core/env/nursery.h"
#include "nodes/client/group_admin.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/raft_watch.h"
#include "sim/run/workloads/groups/partition_operator.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

constexpr Duration kLookForRiskEvery = 100ms;
// Raft ticks until a leader surely knows that a member is down. It notices after ten ticks.
constexpr int kTicksUntilRiskIsKnown = 30;
constexpr int kTicksBetweenRemovals = 20;
// The time for which a group's last reported status stays valid.
constexpr Duration kRiskKnownAfterMin = 1500ms;

}  // namespace

Task<> RemovalTestCase::work(OperatorClients clients, const bool* done) {
  if (cluster_.metadata().size() <= PartitionOperator::kVoters) co_return;
  co_await nursery(clients.env, [&](Nursery& children) {
    children.spawn(follow_risk(clients, done));
    children.spawn(polling_loop(clients, done));
    return children.join();
  });
}

std::vector<std::string> RemovalTestCase::running(const std::vector<raft::Member>& voters) const {
  std::vector<std::string> names;
  for (const raft::Member& voter : voters)
    if (Host* host = cluster_.host_of(voter); host != nullptr && host->up())
      names.push_back(host->name());
  return names;
}

std::optional<RemovalTestCase::Risk> RemovalTestCase::find_risk() const {
  const std::vector<raft::Member>& servers = watch_.configuration().voters;
  const std::vector<std::string> removable = running(servers);
  if (2 * removable.size() <= servers.size() + 1) return std::nullopt;
  for (const auto& [id, group] : watch_.groups()) {
    const raft::Configuration& now = group.configuration;
    const bool moves = now.joint() || !now.target.empty();
    if (id == kRootGroup || moves || now.voters.size() < PartitionOperator::kVoters) continue;
    std::vector<std::string> left = running(now.voters);
    const auto leaver = std::ranges::find_first_of(left, removable);
    if (left.size() == now.voters.size() / 2 + 1 && leaver != left.end())
      return Risk{.group = id, .voters = now.voters, .running = left, .leaver = *leaver};
  }
  return std::nullopt;
}

Task<> RemovalTestCase::follow_risk(OperatorClients clients, const bool* done) {
  for (; !*done; co_await clients.env.sleep(kLookForRiskEvery)) {
    std::optional<Risk> found = find_risk();
    if (found != risk_) risk_since_ = clients.env.now();
    risk_ = std::move(found);
  }
  risk_.reset();
}

Task<> RemovalTestCase::polling_loop(OperatorClients clients, const bool* done) {
  const Duration tick = cluster_.shape().tick;
  const Duration known_after = std::max(kRiskKnownAfterMin, kTicksUntilRiskIsKnown * tick);
  for (; !*done; co_await clients.env.sleep(kLookForRiskEvery)) {
    if (!risk_ || clients.env.now() - risk_since_ < known_after) continue;
    const Risk risk = *risk_;
    const Instant since = risk_since_;
    const auto lasts = [&] { return risk_since_ == since && risk_ == risk && find_risk() == risk; };
    const bool accepted = co_await is_accepted(clients, risk.leaver);
    co_await clients.env.sleep(kTicksBetweenRemovals * tick);
    if (!accepted || !lasts()) continue;
    const bool again = co_await is_accepted(clients, risk.leaver);
    if (again && lasts())
      violations_.add(Oracle::kStatus,
                      "the removal of {} is accepted, though of the {} voters of group {} only {} "
                      "have run for the last {} ms",
                      risk.leaver, risk.voters.size(), risk.group, fmt::join(risk.running, ", "),
                      to_ms(clients.env.now() - since));
  }
}

Task<bool> RemovalTestCase::is_accepted(OperatorClients clients, std::string leaver) {
  nodes::GroupAdmin::Change change{.add = {}, .remove = std::move(leaver), .dry_run = true};
  const auto plan = co_await clients.admin.change(std::move(change));
  if (!plan && plan.error().is(Code::kPrecondition)) ++refused_;
  co_return plan.has_value();
}

}  // namespace dogfs::sim
