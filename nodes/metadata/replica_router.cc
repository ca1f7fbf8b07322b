#include "nodes/metadata/replica_router.h"

#include <algorithm>

#include "core/env/nursery.h"
#include "core/proto/group_news.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/namespace_codec.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/partition/group_directory.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/state/memory_gauge.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kStatusReportEvery = 250ms;
constexpr Duration kStatusReportLimit = waits::kOpinion;

}  // namespace

ReplicaRouter::ReplicaRouter(const GroupReplica::Shared& shared, HostedGroups& hosted,
                             MetadataState& root_state)
    : shared_(shared), hosted_(hosted) {
  replicas_[kRootGroup].replica = std::make_unique<GroupReplica>(shared_, shared_.root, root_state);
  root_ = replicas_[kRootGroup].replica.get();
  hosted_.watch([this](RaftHost& host, ReplicatedState& state) {
    GroupReplica& replica = add(host, state);
    if (children_ == nullptr) return;
    replica.rollback.is_new();
    children_->spawn(replica.run());
  });
}

ReplicaRouter::~ReplicaRouter() { hosted_.watch({}); }

GroupReplica& ReplicaRouter::add(RaftHost& host, ReplicatedState& state) {
  auto& metadata = static_cast<MetadataState&>(state);  // RaftServerOptions::make_state made it
  Hosted& hosted = replicas_[host.core().options().group];
  hosted.group = std::make_unique<MetadataGroup>(shared_.env, host, metadata);
  hosted.group->gauges() = shared_.root.gauges();
  hosted.replica = std::make_unique<GroupReplica>(shared_, *hosted.group, metadata);
  return *hosted.replica;
}

Task<> ReplicaRouter::run() {
  return nursery(shared_.env, [this](Nursery& children) { return drive(children); });
}

Task<> ReplicaRouter::drive(Nursery& children) {
  struct ExitGuard {
    Nursery*& children;
    ~ExitGuard() { children = nullptr; }
  } const leave{children_ = &children};
  for (const auto& [group, hosted] : replicas_) children.spawn(hosted.replica->run());
  // A removed server never applies the root group's log after a restart. It may still lead another
  // group, which counts as lost without its reports.
  while (!shared_.directory.partitioned() && replicas_.size() == 1)
    co_await shared_.root.stepped().wait();
  for (;; co_await shared_.env.sleep(kStatusReportEvery)) co_await exchange_status_reports();
}

Task<> ReplicaRouter::exchange_status_reports() {
  proto::GroupNews own;
  for (const auto& [group, hosted] : replicas_) {
    GroupReplica& replica = *hosted.replica;
    if (replica.group.state().tables().local().partitioned())
      shared_.directory.learn(replica.group.state().tables().local().slots());
    if (!replica.group.leading() || !replica.group.is_current()) continue;
    own.groups.push_back(replica.status());
    shared_.directory.note(own.groups.back());
  }
  partner_.tell(own);
  proto::GroupRequest request;
  request.set_news(to_wire(own));
  const auto answer =
      co_await shared_.directory.ask(kRootGroup, std::move(request), kStatusReportLimit);
  proto::GroupNews news;
  if (!answer || !rpc::parse(*answer, news)) co_return;
  partner_.hear(news);
  if (!shared_.root.leading())
    for (const proto::GroupStatus& status : news.groups) shared_.directory.note(status);
  for (const proto::GroupStatus& status : news.groups) hibernate_or_wake(status);
  for (const auto& [group, hosted] : replicas_)
    if (group != kRootGroup) hosted.replica->hear(news);
}

// A removed member may never hear of that from its group, so the root leader's status decides.
void ReplicaRouter::hibernate_or_wake(const proto::GroupStatus& status) {
  const auto hosted = replicas_.find(status.id);
  if (hosted == replicas_.end() || status.id == kRootGroup) return;
  RaftHost& host = hosted->second.replica->group.host();
  const NodeId self = host.core().self().node;
  // The last status of a group without a leader may be older than a move to this server.
  const bool may_be_needed =
      !status.available &&
      std::ranges::count(host.core().configuration().members(), self, &raft::Member::node) > 0;
  if (may_be_needed || std::ranges::count(status.voters, self, &proto::GroupVoter::node) > 0)
    host.wake();
  else if (status.available && !status.moving)
    host.hibernate(shared_.options.groups.hibernate_after, status.settled_at);
}

std::vector<MetadataGroup*> ReplicaRouter::led_groups() const {
  std::vector<MetadataGroup*> groups;
  for (const auto& [id, hosted] : replicas_)
    if (hosted.replica->group.leading()) groups.push_back(&hosted.replica->group);
  return groups;
}

uint64_t ReplicaRouter::table_bytes() const {
  uint64_t bytes = 0;
  for (const auto& [id, hosted] : replicas_)
    bytes += MemoryGauge::bytes_of(hosted.replica->group.state().tables());
  return bytes;
}

std::vector<GroupReplica*> ReplicaRouter::leading() const {
  std::vector<GroupReplica*> replicas;
  for (const auto& [id, hosted] : replicas_)
    if (hosted.replica->group.leading()) replicas.push_back(hosted.replica.get());
  return replicas;
}

void ReplicaRouter::describe(Metrics& metrics) const {
  uint64_t hosted_groups = 0;
  uint64_t transactions = 0;
  for (const auto& [group, hosted] : replicas_) {
    const RaftHost& host = hosted.replica->group.host();
    hosted_groups += host.is_member() ? 1 : 0;
    transactions += hosted.replica->coordinator.transactions();
  }
  metrics.add("dogfs_groups_hosted", "Metadata groups that this server is a member of.",
              hosted_groups);
  metrics.add("dogfs_groups_led", "Metadata groups that this server leads.", led_groups().size());
  metrics.add("dogfs_transactions_total", "Transactions across groups that this server began.",
              transactions);
}

// --- Requests ---

void ReplicaRouter::register_with(rpc::Server& server) {
  using rpc::Call;
  using rpc::Method;
  server.handle_directly(Method::kMetadataExecute, [this](Call call, rpc::Responder respond) {
    execute(std::move(call), std::move(respond));
  });
  server.handle_directly(Method::kMetadataQuery, [this](Call call, rpc::Responder respond) {
    query(std::move(call), std::move(respond));
  });
  server.handle(Method::kMetadataStaleQuery,
                [this](Call call) { return stale_query(std::move(call)); });
  server.handle(Method::kCallGroup, [this](Call call) { return call_group(std::move(call)); });
}

GroupReplica* ReplicaRouter::find(const std::optional<metadata::Route>& route) const {
  if (!route) return root_;
  const auto found = replicas_.find(route->group);
  return found == replicas_.end() ? nullptr : found->second.replica.get();
}

// After an import the group may not exist at all. The incarnation makes the caller route anew.
rpc::Reply ReplicaRouter::redirect_to(GroupId group) const {
  return with_incarnation(shared_.directory.redirect(group, nullptr),
                          shared_.root.state().settings().incarnation);
}

void ReplicaRouter::execute(rpc::Call call, rpc::Responder respond) {
  auto command = proto::decode_command(call.message.text());
  if (!command) return respond(fail(command.error()));
  GroupReplica* replica = find(command->route);
  if (replica == nullptr) return respond(redirect_to(command->route->group));
  replica->requests.execute(std::move(call), std::move(respond), *std::move(command));
}

void ReplicaRouter::query(rpc::Call call, rpc::Responder respond) {
  auto question = proto::decode_query(call.message.text());
  if (!question) return respond(fail(question.error()));
  GroupReplica* replica = find(question->route);
  if (replica == nullptr) return respond(redirect_to(question->route->group));
  replica->requests.query(std::move(call.peer), std::move(respond), *std::move(question));
}

Task<Result<rpc::Reply>> ReplicaRouter::stale_query(rpc::Call call) {
  CO_TRY(question, proto::decode_query(call.message.text()));
  GroupReplica* replica = find(question.route);
  if (replica == nullptr || (replica != root_ && !replica->group.host().is_member()))
    co_return redirect_to(question.route->group);
  co_return co_await replica->requests.stale_query(std::move(call.peer), std::move(question));
}

Task<Result<rpc::Reply>> ReplicaRouter::call_group(rpc::Call call) {
  proto::GroupRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  const GroupId group(request.group());
  GroupReplica* replica = find(metadata::Route{group, {}, 0});
  if (replica == nullptr) co_return shared_.directory.redirect(group, nullptr);
  const RaftHost& host = replica->group.host();
  // A server begins such a call with itself, and then only follows redirects. So it must name
  // another server also when it hears of no leader, or a single cut link would end its search.
  const auto redirect = [&] {
    return shared_.directory.redirect(group, host.core().leader().node ? &host : nullptr);
  };
  if (!replica->read_server.serves(request.has_stale_read()) && !replica->holds_export_of(request))
    co_return redirect();
  if (request.has_news() && replica == root_) {
    proto::GroupNews news;
    CO_TRY_VOID(from_wire(request.news(), news));
    co_return leader_reply(host.applied(), to_wire(status_report_handler_(news)));
  }
  auto body = co_await replica->answer(std::move(request));
  if (!body && body.error().is(Code::kNotLeader)) co_return redirect();
  if (!body) co_return fail(std::move(body).error());
  co_return leader_reply(host.applied(), *body);
}

}  // namespace dogfs::nodes
