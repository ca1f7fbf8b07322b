#include "tools/bench/groups/grouped_cluster.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <tuple>

#include "core/base/outcome.h"
#include "core/env/await_both.h"
#include "core/env/env.h"
#include "core/proto/group_status.h"
#include "core/rpc/telemetry_calls.h"
#include "nodes/client/group_admin.h"
#include "nodes/transport/metadata_calls.h"
#include "tools/dogfs/cluster_commands/cluster_control.h"
#include "tools/dogfs/local_cluster/local_gateway.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {
namespace {

constexpr Duration kGroupsRequestLimit = 120s;  // a split takes as long as a restore
constexpr Duration kSettleLimit = 300s;
constexpr Duration kEvenLeadersLimit = 60s;
constexpr Duration kAskGroupsEvery = 200ms;
constexpr size_t kSettledMembersMax = 5;

Task<Result<void>> ask_until_available(Env& env, nodes::MetadataCalls& calls, Buffer request,
                                       proto::ChangeGroupsReply& reply) {
  for (const Instant end = env.now() + kSettleLimit;; co_await env.sleep(kAskGroupsEvery)) {
    auto answer = co_await calls.ask(rpc::Method::kChangeGroups, request, kGroupsRequestLimit);
    if (answer) co_return rpc::parse(answer->body, reply);
    if (!is_transient(answer.error()) || env.now() >= end)
      co_return fail(std::move(answer).error());
  }
}

Task<Result<proto::ChangeGroupsReply>> change_groups(Env& env, LocalCluster cluster,
                                                     proto::ChangeGroupsRequest request) {
  rpc::Client rpc(env, {.cluster = cluster.cluster(), .node = {}, .store = {}, .credentials = {}});
  nodes::MetadataCalls calls(env, rpc, {.servers = cluster.metadata_addresses()});
  proto::ChangeGroupsReply reply;
  CO_TRY_VOID(co_await with_background(
      env, rpc.run(), ask_until_available(env, calls, rpc::serialize(request), reply)));
  co_return reply;
}

Task<Result<void>> work_as_admin(Env& env, LocalCluster cluster, GroupedCluster::AdminBody body) {
  nodes::GroupAdmin admin(env, cluster.metadata_addresses(), cluster.cluster());
  co_return co_await with_background(env, admin.run(), body(env, admin));
}

Task<Result<void>> add_transactions(nodes::GroupAdmin& admin, std::vector<LocalNode> servers,
                                    uint64_t& sum) {
  for (const LocalNode& server : servers) {
    CO_TRY(metrics, co_await rpc::ask_for_metrics(admin.connections(), server.address));
    const size_t line = metrics.find("\ndogfs_transactions_total");
    if (line == std::string::npos)
      co_return fail(Code::kCorrupt, "{} does not count its transactions", server.name);
    const size_t value = metrics.rfind(' ', metrics.find('\n', line + 1));
    sum += static_cast<uint64_t>(std::strtod(metrics.c_str() + value, nullptr));
  }
  co_return Result<void>();
}

GroupSpread spread_in(const proto::ChangeGroupsReply& reply) {
  GroupSpread spread;
  std::map<NodeId, uint32_t> leads;
  std::map<NodeId, uint32_t> holds;
  for (const proto::GroupStatus& group : reply.groups) {
    spread.leaders[group.id] = group.leader;
    const bool large = group.id != kRootGroup && group.voters.size() > kSettledMembersMax;
    if (!group.available || group.moving || large) spread.settled = false;
    spread.leaders_max = std::max(spread.leaders_max, ++leads[group.leader]);
    for (const proto::GroupVoter& member : group.voters)
      spread.replicas_max = std::max(spread.replicas_max, ++holds[member.node]);
  }
  return spread;
}

}  // namespace

GroupedCluster::GroupedCluster(LocalCluster cluster, GroupedShape shape, int& signal)
    : cluster_(std::move(cluster)), up_(cluster_), shape_(shape), signal_(signal) {
  for (const LocalNode& node : cluster_.nodes())
    if (node.metadata()) servers_.push_back(node);
}

GroupedCluster::~GroupedCluster() { std::ignore = stop_gateway(cluster_); }

Result<std::unique_ptr<GroupedCluster>> GroupedCluster::start(
    const std::filesystem::path& directory, GroupedShape shape, int& signal) {
  TRY(cluster,
      LocalCluster::create(directory, {.metadata = shape.servers,
                                       .chunk = shape.stores_blocks ? 3U : 1U,
                                       .policy = shape.stores_blocks ? "rs-2-1" : "rep-1"}));
  std::unique_ptr<GroupedCluster> out(new GroupedCluster(std::move(cluster), shape, signal));
  TRY_VOID(bring_up(out->cluster_, [](const LocalNode&, const std::string&) {}));
  if (shape.groups == 1) return out;
  TRY_VOID(out->with_client(
      [&](Env& env, nodes::Client&) { return out->split_into(env, shape.groups); }));
  TRY_VOID(out->settle());
  return out;
}

Result<void> GroupedCluster::with_client(const ClientBody& body) {
  return run_as_owner(cluster_, body, &signal_);
}

Result<void> GroupedCluster::with_admin(const AdminBody& body) {
  return with_client([&](Env& env, nodes::Client&) { return work_as_admin(env, cluster_, body); });
}

Result<nodes::S3Endpoint> GroupedCluster::gateway() {
  TRY(started, start_gateway(cluster_, 0));
  return nodes::S3Endpoint{started.address, {started.key.id, started.key.secret}};
}

Result<uint64_t> GroupedCluster::transactions() {
  uint64_t sum = 0;
  TRY_VOID(with_admin(
      [&](Env&, nodes::GroupAdmin& admin) { return add_transactions(admin, servers_, sum); }));
  return sum;
}

Result<Timed> GroupedCluster::run(const Effort& effort, const Operation& operation) {
  return run_clients(cluster_, effort, operation, signal_);
}

Task<Result<void>> GroupedCluster::split_into(Env& env, uint32_t groups) const {
  for (;;) {
    proto::ChangeGroupsRequest plan;
    plan.action = proto::ChangeGroupsRequest::Action::kSplit;
    plan.dry_run = true;
    plan.into = groups;
    CO_TRY(planned, co_await change_groups(env, cluster_, plan));
    if (planned.at == 0) co_return Result<void>();
    proto::ChangeGroupsRequest split;
    split.action = proto::ChangeGroupsRequest::Action::kSplit;
    split.at = planned.at;
    CO_TRY_VOID(co_await change_groups(env, cluster_, split));
  }
}

Task<Result<void>> GroupedCluster::wait_until_settled(Env& env, GroupSpread& spread) const {
  const Instant begin = env.now();
  for (Instant unsettled = begin;; co_await env.sleep(kAskGroupsEvery)) {
    CO_TRY(reply, co_await change_groups(env, cluster_, {}));
    spread = spread_in(reply);
    if (!spread.settled) unsettled = env.now();
    const size_t share = (spread.leaders.size() + shape_.servers - 1) / shape_.servers;
    const bool even = spread.leaders_max <= share || env.now() - unsettled > kEvenLeadersLimit;
    if (spread.settled && even) co_return Result<void>();
    if (unsettled - begin > kSettleLimit)
      co_return fail(Code::kDeadline, "the metadata groups are not settled after {} s",
                     kSettleLimit / 1s);
  }
}

Result<GroupSpread> GroupedCluster::settle() {
  GroupSpread spread;
  TRY_VOID(with_client([&](Env& env, nodes::Client&) { return wait_until_settled(env, spread); }));
  return spread;
}

}  // namespace dogfs::tool
