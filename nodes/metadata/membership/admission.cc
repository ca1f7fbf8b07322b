#include "nodes/metadata/membership/admission.h"

#include <algorithm>

#include "core/proto/admin_messages.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/waits.h"
#include "nodes/transport/members/lost_log.h"

namespace dogfs::nodes {
namespace {
constexpr Duration kLookAtAdmissionEvery = 1s;
constexpr Duration kAskLimit = waits::kCommit;
constexpr int kLooksApart = 3;  // an election takes less

std::string reason_of(const Error& error) {
  if (!error.is(Code::kUnsupported)) return error.message;
  return "a server of another kind answers there; --join takes the addresses of metadata servers";
}

}  // namespace

Admission::Admission(Env& env, RaftServer& raft, const metadata::StateMachine& state,
                     SelfDescription self, std::vector<Address> seeds, PeerAddresses known)
    : env_(env),
      complaint_(env),
      raft_(raft),
      state_(state),
      self_(std::move(self)),
      seeds_(std::move(seeds)),
      known_(std::move(known)) {}

Task<> Admission::run() {
  for (;;) {
    co_await env_.sleep(kLookAtAdmissionEvery);
    look_for_members();
    if (calls_ && is_copy()) co_await ask_for_place();
    if (!raft_.host().started()) continue;
    co_await note_addresses();
    if (!calls_) continue;
    if (is_blank() || has_news())
      co_await ask();
    else if (is_apart())
      co_await ask_for_place();
  }
}

void Admission::look_for_members() {
  std::vector<Address> servers = seeds_;
  for (const auto& member : raft_.host().core().configuration().members()) {
    const Address& address = raft_.peers().address(member.node);
    if (!address.host.empty() && std::ranges::find(servers, address) == servers.end())
      servers.push_back(address);
  }
  std::erase(servers, self_.address);
  if (!servers.empty() && (!calls_ || calls_->servers() != servers))
    calls_.emplace(env_, raft_.client(), MetadataCallOptions{.servers = std::move(servers)});
}

// A server that was removed knows a configuration; it is not blank, and does not come back by
// itself. One that only an uncommitted entry admitted is blank still: the leader that wrote it may
// be gone and the entry with it, and the next leader knows of nobody here.
bool Admission::is_blank() const {
  const raft::Log& log = raft_.host().core().log();
  if (log.configuration().empty()) return true;
  return log.configuration_at(log.commit()).empty() &&
         std::ranges::binary_search(log.configuration().learners, raft_.host().core().self());
}

// The map does not know where this server is, or under which store, or which build it runs now.
bool Admission::has_news() const {
  const raft::Core& core = raft_.host().core();
  const placement::Node* known = state_.cluster_map().find(core.self().node);
  return known != nullptr && core.configuration().contains(core.self()) &&
         (known->store != core.self().store || known->address != self_.address.to_string() ||
          known->zone != self_.zone || known->newest_version != self_.newest_version) &&
         bool(core.leader()) && core.role() != raft::Role::kLeader;
}

// For longer than the others need to elect somebody.
bool Admission::is_apart() {
  looks_apart_ = raft_.host().core().leader() ? 0 : looks_apart_ + 1;
  return looks_apart_ >= kLooksApart;
}

Task<Result<proto::JoinGroupReply>> Admission::ask_leader(bool admit, bool returns) {
  proto::JoinGroupRequest request;
  request.set_admit(admit);
  request.set_returns(returns);
  put(raft_.host().core().self(), self_, *request.mutable_self());
  CO_TRY(answer, co_await calls_->ask(rpc::Method::kJoinGroup, rpc::serialize(request), kAskLimit));
  proto::JoinGroupReply reply;
  CO_TRY_VOID(rpc::parse(answer.body, reply));
  co_return reply;
}

Task<> Admission::ask() {
  const bool blank = is_blank();
  const auto reply = co_await ask_leader(blank, false);
  if (!reply && blank && raft_.damage().found > 0)
    complaint_.say("{}, and is not admitted to the group yet: {}. {}",
                   lost_log_text("this server", raft_.damage().reason), reason_of(reply.error()),
                   kLostLogAdvice);
  else if (!reply && blank)
    complaint_.say(
        "this server has an empty data directory and is not admitted to the group yet: {}. It goes "
        "on asking. If it had data, see whether its disk is mounted",
        reason_of(reply.error()));
  if (reply) (void)co_await learn_from_leader(*reply);  // which logs a failure
}

// The file serves a restart, after which the log has only older addresses again.
Task<Result<void>> Admission::learn_from_leader(proto::JoinGroupReply reply) {
  PeerAddresses now = known_;
  for (const auto& row : reply.members()) {
    const NodeId node(row.node());
    const auto address = Address::parse(row.address());
    if (!address) continue;
    now[node] = *address;
    if (node != raft_.host().core().self().node) raft_.peers().learn(node, *address);
  }
  co_return co_await write_down(std::move(now));
}

Task<> Admission::ask_for_place() {
  looks_apart_ = 0;
  const auto reply = co_await ask_leader(false, true);
  if (reply) {
    // A blank server has to find the members.
    if (co_await learn_from_leader(*reply)) take_place(*reply);
    co_return;
  }
  complaint_.say("{}, and does not know what became of its place: {}. It goes on asking",
                 is_copy() ? "this server has a copy for its data directory"
                           : "this server hears of no leader",
                 reason_of(reply.error()));
}

void Admission::take_place(const proto::JoinGroupReply& reply) {
  const raft::Member self = raft_.host().core().self();
  const bool member = std::ranges::any_of(reply.members(), [&](const proto::GroupMember& row) {
    return row.node() == self.node.value && row.store() == self.store.value;
  });
  if (member && !is_copy()) return;  // its leader will find it
  if (!member && reply.in_its_place() == 0)
    return complaint_.say(
        "this server was removed from the group and takes no part in it. To bring it back: dogfs "
        "admin add {}",
        self_.address.to_string());
  env_.log().warning(
      "{}: this server comes back as a new member, and its peers send it what they have. What was "
      "here is kept, below damaged-{:016x}",
      member
          ? "the data directory was restored from a copy"
          : fmt::format("while this data directory was away, the one with store {:016x} took its "
                        "place in the group",
                        reply.in_its_place()),
      self.store.value);
  raft_.leave(RaftServer::Directory::kCountsNoMore);
}

// Of members only: what became of a node that left is of no use.
Task<> Admission::note_addresses() {
  if (!raft_.peers().trusts_directory() || noted_ == state_.cluster_map().version()) co_return;
  const MapVersion seen = state_.cluster_map().version();
  PeerAddresses now = known_;
  for (const auto& member : raft_.host().core().configuration().members()) {
    const placement::Node* node = state_.cluster_map().find(member.node);
    if (node == nullptr || node->kind != placement::NodeKind::kMetadata) continue;
    if (auto address = Address::parse(node->address)) now[member.node] = std::move(*address);
  }
  if (co_await write_down(std::move(now))) noted_ = seen;
}

Task<Result<void>> Admission::write_down(PeerAddresses now) {
  if (now == known_) co_return Result<void>();
  auto written = co_await write_peer_file(env_, now);
  if (written)
    known_ = std::move(now);
  else
    env_.log().warning("addresses of the group: {}", written.error());
  co_return written;
}

}  // namespace dogfs::nodes
