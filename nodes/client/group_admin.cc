#include "nodes/client/group_admin.h"

#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include "core/base/outcome.h"
#include "core/env/nursery.h"
#include "core/namespace/api/cluster_version.h"
#include "core/proto/admin_messages.h"
#include "core/proto/chunk.pb.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/waits.h"
#include "nodes/client/settle_doubt.h"
#include "nodes/transport/members/lost_log.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kStatusLimit = waits::kAnswer;
constexpr Duration kServersLimit = waits::kSurvey;  // the leader looks at the rows of all blocks
constexpr Duration kChangeLimit = waits::kOperation;
constexpr Duration kElectionLimit = waits::kOperation;  // most take one or two
constexpr Duration kLookEvery = 200ms;

// A voter that is not in the cluster map yet has no name.
void name_voters(std::vector<GroupSummary>& groups) {
  for (GroupSummary& group : groups)
    for (proto::GroupVoter& voter : group.voters)
      if (voter.name.empty()) voter.name = fmt::format("meta-{}", voter.node);
}

KeyInventory key_census_in(const proto::MetadataStatusReply& reply) {
  KeyInventory census;
  if (!reply.key_holders.empty()) census.needed = reply.key_holders.front().needed;
  for (const auto& member : reply.members) {
    KeyHolder holder{.node = member.node, .name = member.name, .address = member.address};
    for (const auto& row : reply.key_holders)
      if (row.node == member.node) holder.read(row);
    holder.earlier_release = member.node == reply.node && !holder.answers;
    if (census.find(holder.node) == nullptr) census.holders.push_back(std::move(holder));
  }
  return census;
}

void put(const GroupMember& member, proto::GroupMember& row) {
  row.set_node(member.node.value);
  row.set_store(member.store.value);
  row.set_name(member.name);
  row.set_address(member.address);
}

template <class Reply>
Result<std::vector<std::string>> plan_in(const Result<MetadataAnswer>& answer) {
  if (!answer) return fail(answer.error());
  Reply reply;
  TRY_VOID(rpc::parse(answer->body, reply));
  return std::vector<std::string>(reply.plan().begin(), reply.plan().end());
}

Error lost_logs_error(const std::set<std::string>& servers) {
  return {Code::kCorrupt, fmt::format("{}. {}", fmt::join(servers, ". "), kLostLogAdvice)};
}

bool is_begun(const GroupChange& change, const GroupView& view) {
  const auto stays = [&view](const GroupMember& server) {
    return std::ranges::any_of(view.members, [&server](const GroupMember& member) {
      return member.node == server.node && member.store == server.store && member.part != "leaving";
    });
  };
  return (!change.add.node || stays(change.add)) && (!change.remove.node || !stays(change.remove));
}

}  // namespace

bool GroupView::settled() const {
  return !joint && std::ranges::none_of(members, [](const GroupMember& member) {
    return member.part == "joining" || member.part == "leaving";
  });
}

std::string GroupView::silent() const {
  std::vector<std::string> names;
  for (const GroupMember& member : members)
    if (!member.heard)
      names.push_back(member.name.empty() ? fmt::format("node {}", member.node) : member.name);
  if (names.empty()) return "";
  return fmt::format("{} {}", fmt::join(names, ", "), names.size() == 1 ? "is" : "are");
}

bool GroupChange::done_in(const GroupView& view) const {
  const auto row = [&](const GroupMember& member) {
    return std::ranges::find_if(view.members, [&](const GroupMember& m) {
      return m.node == member.node && m.store == member.store;
    });
  };
  const auto end = view.members.end();
  const bool entered = !add.node || (row(add) != end && row(add)->part == "voter");
  const bool left = !remove.node || row(remove) == end;
  return entered && left && !view.joint;
}

GroupAdmin::GroupAdmin(Env& env, std::vector<Address> metadata, ClusterId cluster,
                       std::shared_ptr<KnownMembers> members)
    : env_(env),
      rpc_(env, {.cluster = cluster, .node = {}, .store = {}, .credentials = {}}),
      probes_(env, rpc_.identity()),
      calls_(env, rpc_,
             {.servers = std::move(metadata),
              .refused_limit = kChangeLimit,
              .members = std::move(members)}) {}

Task<> GroupAdmin::run() {
  return nursery(env_, [this](Nursery& children) {
    children.spawn(probes_.run());
    return calls_.run();
  });
}

Duration GroupAdmin::wait(rpc::Wait wanted) const {
  Duration longest = wanted.limit;
  for (const Address& server : calls_.servers())
    if (rpc_.state(server) == rpc::PeerState::kAlive)
      longest = std::max(longest, rpc_.wait(server, wanted));
  return longest;
}

// What one server says, if it leads; else `leader` is where it thinks the leader is.
Task<Result<GroupView>> GroupAdmin::ask(Address address, Address& leader) {
  CO_TRY(answer, co_await calls_.ways().read({.to = address,
                                              .method = rpc::Method::kMetadataStatus,
                                              .message = {},
                                              .limit = kStatusLimit}));
  proto::MetadataStatusReply reply;
  CO_TRY_VOID(rpc::parse(answer.message, reply));
  calls_.members()->note_use();
  leader = Address::parse(reply.leader ? reply.leader->address : "").value_or(Address());
  if (const auto damage = damage_of_lost_log(reply))
    co_return fail(Code::kCorrupt, "{}", lost_log_text(address.to_string(), *damage));
  if (reply.role != "leader")
    co_return fail(Code::kNotLeader, "{} is {} in term {}", address.to_string(), reply.role,
                   reply.term);
  name_voters(reply.groups);
  co_return GroupView{reply, reply.node, reply.repair.value_or(proto::RepairReport()),
                      key_census_in(reply)};
}

Task<Result<GroupView>> GroupAdmin::view() {
  CO_TRY_VOID(co_await calls_.choose_cluster(kStatusLimit));
  Result<GroupView> view = fail(Code::kUnavailable, "no metadata server was asked");
  std::optional<Error> denial;    // may be of a follower, which does not know the newest users
  std::optional<Error> follower;  // says more than the error of a server that has departed
  std::set<std::string> lost;
  std::vector<Address> servers = calls_.members()->all();
  std::ranges::partition(servers, [this](const Address& server) {
    return server == calls_.leader() && rpc_.is_connected(server);
  });
  for (const Address& server : servers) {
    Address leader;
    view = co_await ask(server, leader);
    if (view) co_return view;
    if (view.error().is(Code::kDenied) && !rpc_.distrusts(server)) denial = view.error();
    if (view.error().is(Code::kNotLeader)) follower = view.error();
    if (view.error().is(Code::kCorrupt)) lost.insert(view.error().message);
    if (leader.host.empty() || leader == server) continue;
    Address ignored;
    if (auto from_leader = co_await ask(leader, ignored)) co_return from_leader;
  }
  if (!lost.empty()) follower = lost_logs_error(lost);
  if (denial && !follower) co_return fail(*denial);
  CO_TRY_VOID(calls_.check_some_server_is_trusted());
  co_return fail(Code::kUnavailable, "the metadata servers have no leader at the moment: {}",
                 follower.value_or(view.error()).message);
}

Task<> GroupAdmin::note_lost_log(Address server, std::set<std::string>& lost) {
  Address ignored;
  const auto view = co_await ask(std::move(server), ignored);
  if (!view && view.error().is(Code::kCorrupt)) lost.insert(view.error().message);
}

// Asks all servers at once, so that an unresponsive server does not hide the others' answers.
Task<Result<void>> GroupAdmin::check_no_log_is_lost() {
  const std::vector<Address> servers = calls_.members()->all();
  std::set<std::string> lost;
  co_await nursery(env_, [&](Nursery& children) {
    for (const Address& server : servers) children.spawn(note_lost_log(server, lost));
    return children.join();
  });
  if (lost.empty()) co_return Result<void>();
  co_return fail(lost_logs_error(lost));
}

// Who replaces a server has often lost it a moment ago, and it may have been the leader.
Task<Result<GroupView>> GroupAdmin::view_of_next_leader() {
  const Instant end = env_.now() + kElectionLimit;
  for (;;) {
    auto view = co_await this->view();
    if (view || !is_transient(view.error()) || env_.now() >= end) co_return view;
    co_await env_.sleep(kLookEvery);
  }
}

Task<Result<GroupMember>> GroupAdmin::server_at(Address address) {
  const auto ask_status = [&] {
    return rpc_.call<proto::MetadataStatusReply>(address, rpc::Method::kMetadataStatus,
                                                 proto::MetadataStatusRequest(), kStatusLimit);
  };
  auto answer = co_await ask_status();
  // The connection may date from before the server's machine was restarted.
  if (!answer && answer.error().is(Code::kUnknown)) answer = co_await ask_status();
  if (!answer && answer.error().is(Code::kUnsupported))
    co_return fail(Code::kInvalid, "{} is not a metadata server; give the address of one",
                   address.to_string());
  if (!answer) co_return fail(std::move(answer).error());
  const proto::MetadataStatusReply& reply = answer->message;
  GroupMember member{
      .node = reply.node, .store = reply.store, .name = reply.name, .address = address.to_string()};
  if (member.name.empty()) member.name = fmt::format("meta-{}", member.node);
  co_return member;
}

Task<Result<GroupMember>> GroupAdmin::find(std::string who) {
  CO_TRY(group, co_await view_of_next_leader());
  std::string names;
  std::optional<GroupMember> found;
  for (const GroupMember& member : group.members) {
    names += (names.empty() ? "" : ", ") + member.name;
    if (member.name != who && fmt::format("{}", member.node) != who) continue;
    // Of a node that takes its own place, with another store, the one that stays is meant.
    if (!found || found->part == "leaving") found = member;
  }
  if (found) co_return *std::move(found);
  co_return fail(Code::kNotFound, "'{}' is not a member of the group; the members are {}", who,
                 names);
}

Task<Result<GroupChange>> GroupAdmin::meant(Change change) {
  GroupChange meant;
  if (change.add) {
    CO_TRY(member, co_await server_at(*change.add));
    meant.add = std::move(member);
  }
  if (!change.remove.empty()) {
    CO_TRY(member, co_await find(change.remove));
    meant.remove = std::move(member);
  }
  co_return meant;
}

Task<Result<std::vector<std::string>>> GroupAdmin::change(Change change) {
  proto::ChangeGroupRequest request;
  request.set_dry_run(change.dry_run);
  request.set_risk_master_key(change.force);
  CO_TRY(meant, co_await this->meant(std::move(change)));
  if (meant.add.node) put(meant.add, *request.mutable_add());
  if (meant.remove.node) put(meant.remove, *request.mutable_remove());
  auto plan = plan_in<proto::ChangeGroupReply>(
      co_await calls_.ask(rpc::Method::kChangeGroup, rpc::serialize(request), kChangeLimit));
  if (plan || !may_be_applied(plan.error()) || request.dry_run()) co_return plan;
  // A leader that removes itself loses the answer, and the next leader refuses the repetition.
  const auto group = co_await view_of_next_leader();
  if (!group || !is_begun(meant, *group)) co_return plan;
  co_return std::vector<std::string>{
      "the change has begun; its plan was lost with the leader's answer"};
}

Task<Result<std::vector<std::string>>> GroupAdmin::transfer(std::string to, bool dry_run) {
  CO_TRY(member, co_await find(to));
  proto::TransferLeadershipRequest request;
  request.set_node(member.node.value);
  request.set_dry_run(dry_run);
  co_return plan_in<proto::TransferLeadershipReply>(
      co_await calls_.ask(rpc::Method::kTransferLeadership, rpc::serialize(request), kChangeLimit));
}

Task<Result<std::vector<std::string>>> GroupAdmin::found(std::string policy, ClusterId cluster,
                                                         std::string foundation) {
  proto::ChangeGroupRequest request;
  request.mutable_found()->set_cluster(cluster.value);
  request.mutable_found()->set_policy(std::move(policy));
  request.mutable_found()->set_foundation(std::move(foundation));
  CO_TRY(answer, co_await rpc_.call<proto::MetadataReply>(
                     calls_.servers().front(), rpc::Method::kChangeGroup, request, kChangeLimit));
  proto::ChangeGroupReply reply;
  CO_TRY_VOID(rpc::parse(Buffer::copy(answer.message.body()), reply));
  co_return std::vector<std::string>(reply.plan().begin(), reply.plan().end());
}

Task<Result<GroupsView>> GroupAdmin::change_groups(GroupsChange change) {
  // A split needs an election and several surveys.
  const Duration limit =
      change.action == GroupsChange::Action::kSplit ? waits::kProcedure : kChangeLimit;
  CO_TRY(answer, co_await calls_.ask(rpc::Method::kChangeGroups, rpc::serialize(change), limit));
  proto::ChangeGroupsReply reply;
  CO_TRY_VOID(rpc::parse(answer.body, reply));
  name_voters(reply.groups);
  co_return reply;
}

Task<Result<ServersView>> GroupAdmin::change_servers(std::vector<std::string> servers,
                                                     ServersAction action, bool lost) {
  proto::ChangeServersRequest request;
  for (std::string& server : servers) request.add_servers(std::move(server));
  request.set_action(static_cast<proto::ServersAction>(action));
  request.set_lost(lost);
  const auto ask_leader = [&] {
    return calls_.ask(rpc::Method::kChangeServers, rpc::serialize(request), kServersLimit);
  };
  // A second removal is refused because of the first.
  CO_TRY(answer, co_await (action == ServersAction::kRemove
                               ? ask_leader()
                               : settle_doubt(env_, kServersLimit, ask_leader)));
  proto::ChangeServersReply reply;
  CO_TRY_VOID(rpc::parse(answer.body, reply));
  co_return reply;
}

Task<Result<void>> GroupAdmin::accept_rollback() {
  proto::ChangeServersRequest request;
  request.set_action(proto::ACCEPT_ROLLBACK);
  CO_TRY_VOID(
      co_await calls_.ask(rpc::Method::kChangeServers, rpc::serialize(request), kChangeLimit));
  co_return Result<void>();
}

Task<Result<DiskView>> GroupAdmin::change_disk(proto::ServerUse server, std::string directory,
                                               DiskAction action) {
  proto::DrainDiskRequest request;
  request.set_node(server.node.value);
  request.set_directory(std::move(directory));
  request.set_plan(action == DiskAction::kPlan);
  if (action >= DiskAction::kEmpty) request.set_draining(action == DiskAction::kEmpty);
  CO_TRY(address, Address::parse(server.address));
  const auto answer = co_await rpc_.call<proto::DrainDiskReply>(address, rpc::Method::kDrainDisk,
                                                                request, kChangeLimit);
  if (!answer) co_return fail(answer.error().code, "{}: {}", server.name, answer.error().message);
  co_return answer->message;
}

Task<Result<std::vector<std::string>>> GroupAdmin::upgrade(bool dry_run) {
  proto::RaiseVersionRequest request;
  request.set_dry_run(dry_run);
  request.set_version(metadata::newest_cluster_version());
  co_return plan_in<proto::RaiseVersionReply>(
      co_await calls_.ask(rpc::Method::kRaiseVersion, rpc::serialize(request), kChangeLimit));
}

}  // namespace dogfs::nodes
