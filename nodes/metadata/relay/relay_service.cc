#include "nodes/metadata/relay/relay_service.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/env/nursery.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/relay.h"
#include "nodes/metadata/raft/hosted_groups.h"
#include "nodes/transport/members/member_question.h"

namespace dogfs::nodes {

RelayService::RelayService(Env& env, RaftServer& raft, const GroupDirectory& directory,
                           std::function<void()> relayed, std::function<void()> pinged)
    : env_(env),
      raft_(raft),
      directory_(directory),
      on_relayed_(std::move(relayed)),
      on_pinged_(std::move(pinged)),
      client_(env, raft.identity()),
      inquiries_(env, client_, true) {}

void RelayService::register_with(rpc::Server& server) {
  server.handle(rpc::Method::kRelay, [this](rpc::Call call) { return relay(std::move(call)); });
  server.wait_for_transfers(rpc::Method::kRelay, client_.own_link());
  server.handle(rpc::Method::kFindLeader,
                [this](rpc::Call call) { return find_leader(std::move(call)); });
  // Answer at once: a command-line client may exit after its first reply, and miss the member list.
  server.add_shortcut(rpc::Method::kFindLeader,
                      [this](const rpc::Call& call) -> std::optional<rpc::Reply> {
                        proto::FindLeaderRequest request;
                        if (!rpc::parse(call.message, request) || !request.silent().empty())
                          return std::nullopt;
                        if (request.members_digest() == 0) on_pinged_();
                        return rpc::Reply{rpc::serialize(locally_known_state(request)), {}};
                      });
  server.set_leads([this] {
    const RaftHost* const root = member_of(kRootGroup);
    return root != nullptr && root->leading();
  });
  server.accept_relayed([this](NodeId node) { return !raft_.peers().address(node).host.empty(); });
}

void RelayService::describe(Metrics& metrics) const {
  metrics.add("dogfs_requests_relayed_total",
              "Requests passed on to a metadata server that their callers cannot reach.", relayed_);
}

bool RelayService::is_metadata_server(const Address& address) const {
  return std::ranges::count(directory_.servers(), address) > 0;
}

Task<Result<rpc::Reply>> RelayService::relay(rpc::Call call) {
  CO_TRY(order, rpc::decode_relay_order(call.bulk));
  if (!is_metadata_server(order.target))
    co_return fail(Code::kInvalid, "{} is not a metadata server of this cluster",
                   order.target.to_string());
  rpc::RelayedIdentity voucher = *call.voucher;
  voucher.method = order.method;
  auto reply = co_await client_.call(order.target, rpc::Method::kRelayed, std::move(call.message),
                                     call.deadline - env_.now(), rpc::encode_voucher(voucher));
  if (!reply) co_return reply;
  ++relayed_;
  if (on_relayed_) on_relayed_();
  co_return reply;
}

RaftHost* RelayService::member_of(std::optional<GroupId> group) const {
  RaftHost* const host = group ? raft_.groups().find(*group) : nullptr;
  return host != nullptr && host->started() && host->is_member() ? host : nullptr;
}

std::optional<Address> RelayService::leader_of(std::optional<GroupId> group) const {
  const RaftHost* const host = member_of(group);
  if (host == nullptr) return std::nullopt;
  const Address& leader = raft_.peers().address(host->core().leader().node);
  return leader.host.empty() ? std::nullopt : std::optional(leader);
}

proto::FindLeaderReply RelayService::locally_known_state(
    const proto::FindLeaderRequest& request) const {
  const auto group = request.of_group() ? std::optional(GroupId(request.group())) : std::nullopt;
  const RaftHost* const host = member_of(group);
  proto::FindLeaderReply reply;
  const auto leader = leader_of(group);
  if (leader) reply.set_leader(leader->to_string());
  reply.set_leads(host != nullptr && host->leading());
  if (request.members_digest() == 0 || group != kRootGroup) return reply;
  const std::vector<Address> members = directory_.servers();
  // A server without a leader may have been removed long ago, so it lists nothing. A removed server
  // names one of its successors, for callers that have missed the change.
  if (host == nullptr && !members.empty())
    reply.set_leader(members[env_.random().below(members.size())].to_string());
  if (!leader) return reply;
  if (digest_of_members(members) != request.members_digest())
    for (const Address& member : members) reply.add_members(member.to_string());
  return reply;
}

Task<Result<rpc::Reply>> RelayService::find_leader(rpc::Call call) {
  proto::FindLeaderRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  const auto group = request.of_group() ? std::optional(GroupId(request.group())) : std::nullopt;
  RaftHost* const host = member_of(group);
  proto::FindLeaderReply reply = locally_known_state(request);
  const auto silent = Address::parse(request.silent());
  if (silent && is_metadata_server(*silent))
    co_await nursery(env_, [&](Nursery& children) {
      if (host != nullptr) children.spawn(wake_at_new_leaders(*host));
      return inquire({.silent = *silent, .group = group, .waits = request.wait()},
                     !request.passed_on(), reply);
    });
  co_return rpc::Reply{rpc::serialize(reply), {}};
}

Task<> RelayService::wake_at_new_leaders(RaftHost& host) {
  for (;;) {
    co_await host.role_changed().wait();
    inquiries_.wake();
  }
}

// A server that is no member of the group hears of its elections late, so it asks the members.
Task<> RelayService::inquire(ReachabilityProbe::Subject subject, bool may_pass_on,
                             proto::FindLeaderReply& reply) {
  const auto members = [&] {
    std::vector<Address> servers;
    if (may_pass_on && subject.group && member_of(subject.group) == nullptr)
      servers = directory_.members(*subject.group);
    std::erase(servers, subject.silent);
    return servers;
  };
  const Instant end = env_.now() + ReachabilityProbe::kLifetime;
  reply.clear_leader();
  for (std::shared_ptr<ReachabilityProbe> inquiry; env_.now() < end;) {
    if (const auto leader = leader_of(subject.group); leader && *leader != subject.silent)
      co_return reply.set_leader(leader->to_string());
    if (!inquiry || inquiry->expired()) inquiry = inquiries_.join(subject, members);
    const ReachabilityProbe::Findings& found = inquiry->advance();
    if (found.successor) co_return reply.set_leader(found.successor->to_string());
    if (found.takes_relayed) co_return reply.set_reaches(true);
    if (!subject.waits && inquiry->exhausted()) co_return;
    co_await inquiries_.wait(std::min(inquiry->next_look(), end));
  }
}

}  // namespace dogfs::nodes
