#include "nodes/metadata/membership/member_greetings.h"

#include <algorithm>
#include <utility>

#include "core/env/deadline.h"
#include "core/env/nursery.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kGreetEvery = 1s;
constexpr Duration kGreetLimit = waits::kOpinion;
constexpr Duration kPatience = 1s;  // the longest wait for other members before taking part
constexpr Duration kGreetAgain = 50ms;

// Whether this error may be the answer of an older build, which does not count starts.
bool has_answered(Code code) {
  return code == Code::kUnsupported || code == Code::kPrecondition || code == Code::kInvalid;
}

}  // namespace

void put(const raft::Member& member, const SelfDescription& self, proto::GroupMember& row) {
  row.set_node(member.node.value);
  row.set_store(member.store.value);
  row.set_name(self.name);
  row.set_address(self.address.to_string());
  row.set_zone(self.zone);
  row.set_newest_version(self.newest_version);
}

std::vector<raft::Member> MemberGreetings::others() const {
  auto members = core().configuration().members();
  const auto self = std::ranges::find(members, core().self());
  if (self == members.end()) return {};  // this server is not a member
  members.erase(self);
  return members;
}

Task<> MemberGreetings::before_taking_part() {
  StartHistory& book = raft_.starts();
  const Instant end = env_.now() + kPatience;
  const size_t majority = core().configuration().voters.size() / 2 + 1;
  while (!raft_.is_new() && book.own() == StartHistory::Own::kBegun && env_.now() < end) {
    auto untold = others();
    const size_t enough = std::min(majority, untold.size());
    if (told_.size() >= enough) break;
    std::erase_if(untold, [&](const raft::Member& member) { return told_.contains(member); });
    co_await greet(std::move(untold));
    if (told_.size() < enough) co_await env_.sleep(kGreetAgain);
  }
  while (book.own() == StartHistory::Own::kCopy) co_await env_.sleep(1h);
}

Task<> MemberGreetings::run() {
  for (;;) {
    co_await env_.sleep(kGreetEvery);
    if (!raft_.host().started()) continue;
    const std::set<raft::Member> leaving = leaving_members();
    raft_.peers().set_leaving(leaving);
    if (has_caught_up()) raft_.peers().trust_directory(core().configuration());
    std::set<Address> elsewhere = std::exchange(hearsay_, {});
    elsewhere.insert(seeds_.begin(), seeds_.end());
    if (core().leader()) elsewhere.clear();
    for (const raft::Member& member : leaving.contains(core().self())
                                          ? core().configuration().members()
                                          : std::vector(leaving.begin(), leaving.end()))
      elsewhere.insert(raft_.peers().address(member.node));
    auto members = others();
    std::erase_if(members, [&](const raft::Member& member) { return !is_due(member); });
    if (!members.empty() || !leaving.empty())
      co_await greet(std::move(members), std::move(elsewhere));
  }
}

// A removed server votes in its other groups until they have moved, and may get a new address.
std::set<raft::Member> MemberGreetings::leaving_members() const {
  std::set<raft::Member> leaving;
  for (const RaftHost* host : raft_.groups().hosts())
    for (const raft::Member& member : host->core().configuration().members())
      if (host->is_member() && !core().configuration().contains(member)) leaving.insert(member);
  return leaving;
}

// The server has applied the leader's first entry, and the entry that admitted the server itself.
bool MemberGreetings::has_caught_up() const {
  const LogIndex applied = raft_.host().applied();
  return core().leader() && core().log().term_at(applied) == core().term() &&
         core().log().configuration_at(applied).contains(core().self());
}

bool MemberGreetings::is_due(const raft::Member& member) const {
  if (!told_.contains(member) || !core().leader()) return true;
  return core().role() == raft::Role::kLeader && !core().is_heard(member);
}

Task<> MemberGreetings::greet(std::vector<raft::Member> members, std::set<Address> elsewhere) {
  for (const auto& member : members) elsewhere.insert(raft_.peers().address(member.node));
  co_await nursery(env_, [&](Nursery& children) {
    for (const Address& address : elsewhere)
      if (!address.host.empty() && address != self_.address) children.spawn(greet_at(address));
    return children.join();
  });
  StartHistory& book = raft_.starts();
  if (book.own() == StartHistory::Own::kBegun && !told_.empty())
    if (const auto noted = co_await book.note(StartHistory::Own::kTold); !noted)
      env_.log().warning("the start is not written down as told: {}", noted.error());
}

proto::JoinGroupRequest MemberGreetings::greeting() const {
  proto::JoinGroupRequest request;
  put(core().self(), self_, *request.mutable_self());
  const Start& start = raft_.starts().start();
  request.mutable_start()->set_number(start.number);
  request.mutable_start()->set_life(start.life);
  for (const uint64_t life : raft_.starts().earlier_lives())
    request.mutable_start()->add_earlier_lives(life);
  // The log's end is sent only before the host starts. Later it could grow during the call.
  if (!raft_.host().started()) {
    request.mutable_start()->set_term(core().term().value);
    request.mutable_start()->set_last(core().last().index.value);
  }
  for (const auto& member : core().configuration().members()) {
    const bool own = member == core().self();
    const Address& address = own ? self_.address : raft_.peers().address(member.node);
    if (address.host.empty()) continue;
    auto& row = *request.add_members();
    row.set_node(member.node.value);
    row.set_store(member.store.value);
    row.set_address(address.to_string());
  }
  return request;
}

Task<> MemberGreetings::greet_at(Address address) {
  // Limit the wait, so that a slow DNS lookup does not stall the round. It continues for the next.
  const Duration round = raft_.host().stretched(waits::kDiskAnswer, round_trips::kGroupCall);
  auto answer = co_await within(env_, round,
                                raft_.client().call<proto::MetadataReply>(
                                    address, rpc::Method::kJoinGroup, greeting(), kGreetLimit));
  if (!answer && !has_answered(answer.error().code)) co_return;
  proto::JoinGroupReply reply;
  const bool read =
      answer && !answer->message.has_redirect() && reply.ParseFromString(answer->message.body());
  // Members may have swapped their addresses, so the handshake says who has answered.
  const auto there = raft_.client().peer(address);
  for (const raft::Member& member : others()) {
    if (!there || there->identity.node != member.node) continue;
    if (read && reply.outdated()) co_return co_await treat_as_cloned_directory(member);
    told_.insert(member);
  }
  for (const auto& row : reply.members())
    if (auto named = Address::parse(row.address());
        named && hearsay_.size() < limits::kGroupMembersMax)
      hearsay_.insert(*std::move(named));
}

Task<> MemberGreetings::treat_as_cloned_directory(raft::Member told_by) {
  if (raft_.starts().own() == StartHistory::Own::kCopy) co_return;
  env_.log().error(
      "this data directory was restored from a copy: node {} knows of a later start than number "
      "{}, or of more that it held. It takes no part in the group until a leader lets it come back "
      "as a new member. If the others were restored, too, and there will be no leader: dogfs admin "
      "recover",
      told_by.node, raft_.starts().start().number);
  if (const auto noted = co_await raft_.starts().note(StartHistory::Own::kCopy); !noted)
    env_.log().error("that could not be written down: {}", noted.error());
  if (raft_.host().started()) raft_.leave(RaftServer::Directory::kCounts);
}

}  // namespace dogfs::nodes
