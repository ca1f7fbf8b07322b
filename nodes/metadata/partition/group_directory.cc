#include "nodes/metadata/partition/group_directory.h"

#include "core/proto/group_status.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/transport/lost_group.h"
#include "nodes/transport/relay/former_leaders.h"

namespace dogfs::nodes {
namespace {

// A refusal concerns this server's key. Its client has the right, and must ask another server.
Error error_for_client(GroupId group, Error error) {
  if (!error.is(Code::kDenied)) return error;
  return {Code::kUnavailable,
          fmt::format("metadata group {} refuses this server: {}", group, error.message)};
}

}  // namespace

GroupDirectory::GroupDirectory(Env& env, MetadataGroup& root, RaftPeers& peers, rpc::Client& client,
                               Address self)
    : env_(env),
      root_(root),
      peers_(peers),
      calls_(env, client,
             {.servers = {std::move(self)}, .attempt_limit = waits::kSearch, .relays = [this] {
                return servers();
              }}) {
  known(kRootGroup);
}

GroupDirectory::Known& GroupDirectory::known(GroupId group) {
  const auto [at, is_new] = groups_.try_emplace(group);
  if (is_new) {
    at->second.status = std::make_shared<proto::GroupStatus>();
    at->second.status->id = group;
    at->second.awaited_since = env_.now();
  }
  return at->second;
}

void GroupDirectory::learn(metadata::SlotRange slots) {
  known(slots.group());
  if (slots.last < metadata::kSlots - 1) known(GroupId(slots.last + 1));
}

void GroupDirectory::note(const proto::GroupStatus& status) {
  if (status.id.value > status.last_slot || status.last_slot >= metadata::kSlots) return;
  learn({static_cast<uint16_t>(status.id.value), static_cast<uint16_t>(status.last_slot)});
  Known& entry = known(status.id);
  // An earlier term counts only if the later leader has stopped answering, as after a rollback.
  if (status.term < entry.status->term && available(status.id)) return;
  *entry.status = status;
  if (status.available) entry.heard = env_.now();
}

std::vector<Address> GroupDirectory::servers() const {
  std::vector<Address> servers;
  for (const raft::Member& member : root_.host().core().configuration().members())
    if (const Address& address = peers_.address(member.node); !address.host.empty())
      servers.push_back(address);
  return servers;
}

std::vector<Address> GroupDirectory::members(GroupId group) const {
  std::vector<Address> members;
  if (!groups_.contains(group)) return members;
  for (const proto::GroupVoter& member : last_status(group).voters)
    if (const Address& address = peers_.address(member.node); !address.host.empty())
      members.push_back(address);
  return members;
}

std::vector<GroupId> GroupDirectory::groups() const { return groups_overlapping({}); }

std::vector<GroupId> GroupDirectory::groups_overlapping(metadata::SlotRange slots) const {
  std::vector<GroupId> out;
  for (auto at = metadata::group_owning_slot(groups_, Slot(slots.first));
       at != groups_.end() && at->first.value <= slots.last; ++at)
    out.push_back(at->first);
  return out;
}

bool GroupDirectory::available(GroupId group) const {
  const auto& heard = groups_.at(group).heard;
  return heard &&
         env_.now() - *heard < root_.host().stretched(kSilenceMax, round_trips::kGroupCall);
}

bool GroupDirectory::may_be_starting(GroupId group) const {
  return env_.now() - groups_.at(group).awaited_since <
         root_.host().stretched(kSilenceMax, round_trips::kElection);
}

Result<void> GroupDirectory::check_not_missed(GroupId group) const {
  if (!is_missed(group)) return {};
  return fail(group_lost_error(
      group, fmt::format("metadata group {} has no quorum; see: dogfs status", group)));
}

void GroupDirectory::restart_timeouts() {
  for (auto& [group, entry] : groups_) entry.awaited_since = env_.now();
}

proto::GroupStatus GroupDirectory::status(GroupId group) const {
  const auto at = groups_.find(group);
  proto::GroupStatus status = *at->second.status;
  const auto next = std::next(at);
  status.last_slot = (next == groups_.end() ? metadata::kSlots : next->first.value) - 1;
  status.available = available(group);
  if (!status.available) status.leader = {};
  return status;
}

// A member knows the leader better than this directory does, and the last leader may be dead.
rpc::Reply GroupDirectory::redirect(GroupId group, const RaftHost* host) const {
  if (host != nullptr && (group == kRootGroup || (host->is_member() && host->core().leader().node)))
    return redirection(host->core(), peers_);
  const NodeId self = root_.host().core().self().node;
  std::vector<NodeId> others;
  if (const auto at = groups_.find(group); at != groups_.end() && available(group))
    for (const auto& member : at->second.status->voters) others.emplace_back(member.node);
  if (others.empty())
    for (const raft::Member& member : root_.host().core().configuration().voters)
      others.push_back(member.node);
  std::erase(others, self);
  return redirection(others.empty() ? NodeId() : others[env_.random().below(others.size())],
                     peers_);
}

void GroupDirectory::add_groups(proto::MetadataReply& reply) const {
  for (const auto& [group, entry] : groups_) reply.add_groups(group.value);
}

// Returns the call's limit on the present links.
Duration GroupDirectory::prepare_call(GroupId group, proto::GroupRequest& request, Duration limit) {
  request.set_group(group.value);
  calls_.set_attempt_limit(root_.host().stretched(waits::kSearch, round_trips::kCommit));
  return root_.host().stretched(limit, round_trips::kGroupCall);
}

Task<Result<Buffer>> GroupDirectory::ask(GroupId group, proto::GroupRequest request,
                                         Duration limit) {
  limit = prepare_call(group, request, limit);
  auto answer = co_await calls_.ask(rpc::Method::kCallGroup, rpc::serialize(request), limit, group);
  if (!answer) co_return fail(error_for_client(group, std::move(answer).error()));
  co_return std::move(answer->body);
}

Task<Result<Buffer>> GroupDirectory::ask_about_export(GroupId group, proto::GroupRequest request,
                                                      Duration limit) {
  limit = prepare_call(group, request, limit);
  HeldStateRequest held{rpc::Method::kCallGroup, rpc::serialize(request), limit, group, servers()};
  auto body = co_await ask_leader_or_former(calls_, std::move(held), export_holders_[group]);
  if (!body) co_return fail(error_for_client(group, std::move(body).error()));
  co_return body;
}

Duration GroupDirectory::call_timeout_for(GroupId group) const {
  return is_missed(group) ? waits::kGlance : waits::kParticipant;
}

Error GroupDirectory::no_answer_error(GroupId group, const Error& cause) const {
  if (is_missed(group))
    return group_lost_error(
        group,
        fmt::format("the request needs metadata group {}, which has no quorum; see: dogfs status",
                    group));
  return group_lost_error(
      group, fmt::format("the request needs metadata group {}, which does not answer: {}", group,
                         cause.message));
}

std::optional<GroupId> GroupDirectory::missed_coordinator(const metadata::Tables& tables) const {
  for (const auto& [transaction, lock] : tables.local().groups().locks())
    if (is_missed(transaction.coordinator)) return transaction.coordinator;
  return std::nullopt;
}

Error GroupDirectory::locked_out(const metadata::Tables& tables) const {
  if (const auto missed = missed_coordinator(tables))
    return group_lost_error(*missed,
                            fmt::format("the request needs rows that are locked by metadata "
                                        "group {}, which has no quorum; see: dogfs status",
                                        *missed));
  return {Code::kUnavailable,
          fmt::format("other transactions keep rows of metadata group {} locked; try again",
                      tables.local().slots().group())};
}

void GroupDirectory::set_read_server(GroupId group, ReadServer* server) {
  server != nullptr ? void(read_servers_[group] = server) : void(read_servers_.erase(group));
}

ReadServer* GroupDirectory::read_server(GroupId group) const {
  const auto found = read_servers_.find(group);
  return found == read_servers_.end() ? nullptr : found->second;
}

}  // namespace dogfs::nodes
