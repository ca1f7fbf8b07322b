#include "nodes/metadata/metadata_service.h"

#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/tables.h"
#include "core/placement/failure_domains.h"
#include "core/placement/reserve.h"
#include "core/proto/admin_messages.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/cluster_messages.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/namespace_codec.h"
#include "core/rpc/echo.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/chunk_server_routing.h"
#include "nodes/metadata/joint_exports.h"
#include "nodes/metadata/leader/chunk_work.h"
#include "nodes/metadata/leader/memory_watch.h"
#include "nodes/metadata/leader/registration.h"
#include "nodes/metadata/leader/repair.h"
#include "nodes/metadata/leader/rollback_guard.h"
#include "nodes/metadata/leader/shard_reports.h"
#include "nodes/metadata/leader/slow_servers.h"
#include "nodes/metadata/leader/space_outlook.h"
#include "nodes/metadata/leader/unreadable_files.h"
#include "nodes/metadata/other_groups.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/requests/renewal.h"
#include "nodes/metadata/security/keys/key_watch.h"
#include "nodes/metadata/security/rights/roles.h"
#include "nodes/metadata/security/trust/key_checks.h"
#include "nodes/metadata/security/trust/root_key_service.h"
#include "nodes/metadata/security/trust/trust_store.h"
#include "nodes/metadata/server_service.h"

namespace dogfs::nodes {
namespace {

// A change of capacity or use that is worth a log entry: an eighth of the bytes that are free for
// any purpose, since placement goes by those.
std::optional<metadata::SetNodeSpace> space_news(const placement::Node& known,
                                                 const proto::DiskTotals& now) {
  const uint64_t free = now.capacity_bytes - std::min(now.used_bytes, now.capacity_bytes);
  const auto is_close = [&](placement::SpaceUse use) {
    const uint64_t before = placement::free_bytes_for(known, use);
    const uint64_t left =
        free - std::min(free, placement::reserved_bytes_for(use, now.capacity_bytes, known.disks));
    return std::max(left, before) - std::min(left, before) <= before / 8;
  };
  using enum placement::SpaceUse;
  if (now.capacity_bytes == known.capacity_bytes && is_close(kNewData) && is_close(kRepair) &&
      is_close(kFreeing))
    return std::nullopt;
  return metadata::SetNodeSpace{known.id, now.capacity_bytes, now.used_bytes};
}

}  // namespace

void MetadataService::register_with(rpc::Server& server) {
  using rpc::Call;
  using rpc::Method;
  server_ = &server;
  const auto handle = [&](Method method,
                          Task<Result<rpc::Reply>> (MetadataService::*handler)(Call)) {
    server.handle(method, [this, handler](Call call) { return (this->*handler)(std::move(call)); });
  };
  handle(Method::kMetadataStatus, &MetadataService::status);
  handle(Method::kSpaceOutlook, &MetadataService::answer_waiting_writer);
  handle(Method::kMetadataExport, &MetadataService::export_rows);
  handle(Method::kRegisterNode, &MetadataService::register_node);
  handle(Method::kHeartbeat, &MetadataService::heartbeat);
  handle(Method::kShardReport, &MetadataService::shard_report);
  rpc::serve_echo(server);
  serve_renewals(parts_.env, parts_.group, parts_.coordinator, parts_.peers, server);
}

rpc::Reply MetadataService::redirect() const {
  return redirection(parts_.group.host().core(), parts_.peers);
}

Task<Result<rpc::Reply>> MetadataService::export_rows(rpc::Call call) {
  CO_TRY(question, proto::decode_export(call.message.text()));
  if (!parts_.exports.holds(question.id)) {
    if (!parts_.group.leading()) co_return redirect();
    auto safe = co_await parts_.group.host().read_barrier();
    if (!safe && safe.error().is(Code::kNotLeader)) co_return redirect();
    if (!safe) co_return fail(safe.error());
  }
  CO_TRY(part, co_await parts_.exports.part(std::move(question)));
  co_return leader_reply(parts_.group.host().applied(), proto::encode_export_part(part));
}

Task<Result<rpc::Reply>> MetadataService::status(rpc::Call call) {
  proto::MetadataStatusRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  const KeyCommand command = request.run_key_command() ? KeyCommand::kRun : KeyCommand::kLastResult;
  if (request.only_master_keys())
    co_return co_await parts_.keys.answer(call.peer.principal.role, command);
  const raft::Core& core = parts_.group.host().core();
  const auto is_unnamed = [this](const raft::Member& member) {
    return parts_.group.state().cluster_map().find(member.node) == nullptr;
  };
  // Operators choose members by name, and a new leader may not have applied the names yet. Any
  // other leader answers at once, because its status must also explain why nothing commits.
  if (parts_.group.leading() && !request.only_own() &&
      std::ranges::any_of(core.configuration().members(), is_unnamed))
    (void)co_await parts_.group.catch_up();
  if (parts_.group.leading() && !request.only_own()) co_await parts_.others.refresh_statuses();
  proto::MetadataStatusReply reply;
  reply.node = core.self().node;
  reply.store = core.self().store;
  reply.role = std::string(raft::role_name(core.role()));
  reply.term = core.term();
  reply.leader = {core.leader().node, parts_.peers.address(core.leader().node).to_string()};
  reply.commit = core.commit();
  reply.applied = parts_.group.host().applied();
  reply.last = core.last().index;
  reply.snapshot = core.log().snapshot().last.index;
  reply.cluster = cluster_;
  reply.memory_bytes = parts_.memory.own().resident_bytes;
  reply.memory_needed_bytes = parts_.memory.own().needed_bytes;
  reply.memory_limit_bytes = parts_.memory.own().limit_bytes;
  reply.overloaded = server_->is_overloaded();
  reply.disk_hangs = parts_.group.host().sync_time() >= waits::kCommit;
  if (parts_.damage.found > 0) reply.damage = parts_.damage;
  reply.security = parts_.trust.state().mode;
  // Until the final configuration is committed, an election may still need the old voters.
  reply.joint = core.configuration().joint() || core.log().configuration_at(core.commit()).joint();
  if (const auto* self = parts_.group.state().cluster_map().find(core.self().node)) {
    reply.name = self->name;
    reply.address = self->address;
  }
  for (const auto& member : core.configuration().members())
    describe(member, reply.members.emplace_back());
  parts_.keys.describe(call.peer.principal.role, reply);
  if (parts_.group.leading() && !request.only_own()) {
    describe_disks(reply);
    for (const Address& gateway : parts_.root_keys.cut_off_gateways())
      reply.cut_off_gateways.push_back(gateway.to_string());
    reply.key_troubles = parts_.key_checks.troubles();
    const trust::Role role = call.peer.principal.role;
    const bool sees_paths = role == trust::Role::kUnchecked || rights::kOperators.has(role);
    proto::RepairReport report = parts_.repair.report();
    report.rollback = parts_.rollback.evidence();
    report.unreadable_files = parts_.unreadable_files.paths();
    parts_.others.add_to(report);
    if (!sees_paths) report.unreadable_files.clear();
    reply.repair = std::move(report);
    if (parts_.group.state().tables().local().partitioned())
      for (proto::GroupStatus& status : parts_.others.statuses()) {
        if (!sees_paths) status.directories = {};
        reply.groups.push_back(std::move(status));
      }
  }
  co_return rpc::Reply{rpc::serialize(reply), {}};
}

// The question also hurries deletion and compaction, but only on servers that lack the space.
Task<Result<rpc::Reply>> MetadataService::answer_waiting_writer(rpc::Call call) {
  proto::SpaceOutlookRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!parts_.group.leading()) co_return redirect();
  const uint64_t bytes = std::clamp<uint64_t>(request.bytes, 1, 2 * limits::kBlockBytesMax);
  const uint64_t releasing = parts_.deletion.releasing_bytes() + parts_.others.releasing_bytes();
  std::vector<ServerShortage> servers;
  for (const auto& [id, disks] : disks_) {
    const auto* node = parts_.group.state().cluster_map().find(id);
    if (node == nullptr || node->state != placement::NodeState::kLive ||
        node->device_class != request.device_class)
      continue;
    const uint64_t missing = bytes_missing_on(disks, bytes);
    if (missing == UINT64_MAX) continue;
    if (missing > 0) parts_.group.space_pressure().note_waiting_writer(id, bytes, parts_.env.now());
    proto::FreeingReport garbage = parts_.deletion.freeing(id);
    parts_.others.add_to(garbage, id);
    servers.push_back({missing, garbage.waiting_bytes + garbage.ordered_bytes + releasing});
  }
  co_return leader_reply(parts_.group.host().applied(),
                         to_wire(space_outlook(std::move(servers), request.servers)));
}

void MetadataService::describe_disks(proto::MetadataStatusReply& reply) const {
  for (const auto& [id, disks] : disks_) {
    const auto* node = parts_.group.state().cluster_map().find(id);
    if (node == nullptr || node->state == placement::NodeState::kGone) continue;
    auto& row = reply.disks.emplace_back(disks);
    row.dead = parts_.liveness.dead(id);
    parts_.slow.describe(row);
    row.unchecked = parts_.reports.unchecked(id);
    row.freeing = parts_.deletion.freeing(id);
    parts_.others.add_to(row.freeing, id);
  }
}

void MetadataService::describe(const raft::Member& member, proto::MemberStatus& row) const {
  const RaftHost& host = parts_.group.host();
  const raft::Core& core = host.core();
  row.node = member.node;
  row.store = member.store;
  row.voter = core.configuration().is_voter(member);
  row.part = std::string(raft::part_name(core.configuration(), member));
  if (const auto* node = parts_.group.state().cluster_map().find(member.node)) {
    row.name = node->name;
    row.address = node->address;
  }
  if (core.followers() == nullptr) return;
  // Such a member answers heartbeats, but is of no use to a majority.
  row.disk_hangs = parts_.memory.has_hung_disk(member);
  row.heard = core.is_heard(member) && !row.disk_hangs;
  row.short_of_space = core.is_short_of_space(member);
  const MemoryReading memory = parts_.memory.of(member);
  row.memory_bytes = memory.resident_bytes;
  row.memory_needed_bytes = memory.needed_bytes;
  row.memory_limit_bytes = memory.limit_bytes;
  row.overloaded =
      member == core.self() ? server_->is_overloaded() : parts_.memory.is_overloaded(member);
  row.damage = parts_.memory.damage_of(member);
  if (member == core.self() && parts_.damage.found > 0) row.damage = parts_.damage;
  if (member == core.self()) row.match = core.durable();
  const auto progress = core.followers()->find(member);
  if (progress == core.followers()->end()) return;
  row.match = progress->second.match();
  row.progress = std::string(raft::progress_state_name(progress->second.state()));
  if (host.sending().to != member) return;
  row.snapshot_sent = host.sending().sent;
  row.snapshot_bytes = host.sending().bytes;
}

// Counts as a drain does. The server's disks still have the moved shards until they are deleted.
Task<Result<bool>> MetadataService::is_drained_for_other_class(proto::RegisterRequest request) {
  const placement::ClusterMap& map = parts_.group.state().cluster_map();
  const placement::Node* known = map.find(request.node);
  if (known == nullptr || known->state != placement::NodeState::kDraining ||
      known->device_class == request.device_class)
    co_return false;
  repair::StopEffect effect(map, {request.node}, {});
  CO_TRY_VOID(co_await parts_.servers.visit_blocks(
      [&effect](BlockId, const metadata::BlockRow& row) { effect.add(row); }));
  co_return effect.use().at(request.node).shards == 0;
}

Task<Result<rpc::Reply>> MetadataService::register_node(rpc::Call call) {
  proto::RegisterRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!parts_.group.leading()) co_return redirect();
  CO_TRY_VOID(co_await parts_.trust.check_registration(call.peer, request, parts_.liveness));
  const bool blank = !request.node;
  CO_TRY_VOID(co_await parts_.rollback.hear(
      {.node = request.node, .incarnation = {}, .furthest = {}, .blocks = {}}));
  // It might get the id of a server that joined after the copy was made.
  if (blank && !parts_.rollback.evidence().empty())
    co_return fail(Code::kUnavailable,
                   "no new server joins while the metadata are rolled back; see dogfs status");
  const auto is_drained = co_await is_drained_for_other_class(request);
  if (!is_drained)
    co_return fail(Code::kUnavailable, "cannot count the shards of {}: {}; try again", request.name,
                   is_drained.error().message);
  auto reply = co_await register_chunk_server(parts_.group, parts_.liveness, request, *is_drained);
  if (!reply && reply.error().is(Code::kNotLeader)) co_return redirect();
  if (!reply) co_return fail(reply.error());
  if (placement::is_loopback_address(request.address) &&
      !placement::is_loopback_address(call.peer.address.to_string()))
    parts_.env.log().warning(
        "{} calls from {} and advertises {}, which no other machine can reach; check its --listen "
        "and --advertise",
        request.name, call.peer.address.host, request.address);
  parts_.reports.set_unchecked(reply->node, true);
  if (blank) parts_.rollback.joined(reply->node);
  CO_TRY_VOID(co_await parts_.trust.confirm(call.peer.principal, reply->node));
  CO_TRY_VOID(co_await parts_.trust.renew_after_lost_disk(std::move(request)));
  reply->trust_stamp = parts_.env.trust()->stamp();
  co_return leader_reply(parts_.group.host().applied(), to_wire(*reply));
}

Task<Result<rpc::Reply>> MetadataService::heartbeat(rpc::Call call) {
  proto::HeartbeatRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!parts_.group.leading()) co_return redirect();
  CO_TRY_VOID(parts_.trust.check_sender(call.peer, request.node));
  const NodeId node = request.node;
  const placement::Node* known = parts_.group.state().cluster_map().find(node);
  if (known != nullptr) CO_TRY_VOID(order_.admit(request));
  if (known == nullptr || known->store == request.store) {
    CO_TRY_VOID(co_await parts_.chunk_work.hear(request));
    known = parts_.group.state().cluster_map().find(node);
  }
  const bool registered = known != nullptr && known->store == request.store;
  // Both refusals below cost a report of all shards, so they must not rest on an old map.
  const auto current = parts_.group.current();
  if ((!registered || known->state == placement::NodeState::kGone) && !current)
    co_return fail(Code::kUnavailable, "the leader is new and does not know all servers yet");
  if (!registered)
    co_return fail(Code::kPrecondition, "node {} with this store is not registered", node);
  // A running server counts as gone after a long cut or a hung disk. The refusal makes the server
  // register again, and the registration brings it back.
  if (known->state == placement::NodeState::kGone &&
      parts_.group.state().settings().cluster_version >= metadata::kReturnVersion)
    co_return fail(Code::kPrecondition, "node {} counts as gone, and has to register again", node);
  note(*known, request);
  if (const auto news = space_news(*known, proto::disk_totals(request)); news && current)
    co_await current->propose(*news);  // refused or not: the next heartbeat says it again
  proto::HeartbeatReply reply;
  if (parts_.directions.in_force()) {
    parts_.chunk_work.note(request);
    parts_.directions.direct(request, reply);
  } else {
    co_await exchange_work(request, reply);
  }
  parts_.slow.answer(node, reply);
  reply.applied = parts_.chunk_work.confirmed_log_mark();
  reply.cluster_version = parts_.group.state().settings().cluster_version;
  reply.trust_stamp = parts_.env.trust()->stamp();
  reply.report_wanted = parts_.reports.take_report_request(node) || reply.report_wanted;
  const auto& map = parts_.group.state().cluster_map();
  if (map.version() != request.map_version) reply.map = map.changes_since(request.map_version);
  co_return leader_reply(parts_.group.host().applied(), to_wire(reply));
}

// With one group, or before cluster version 14, the heartbeat carries the work of all groups.
Task<> MetadataService::exchange_work(proto::HeartbeatRequest request,
                                      proto::HeartbeatReply& reply) {
  const auto verdicts = static_cast<uint32_t>(request.verdicts.size());
  OtherGroups::Parts of_others = parts_.others.take_parts(request);
  co_await parts_.chunk_work.answer(request, reply);
  const bool own_recorded = std::cmp_equal(reply.verdicts_recorded, request.verdicts.size());
  const bool recorded = co_await parts_.others.relay(std::move(of_others), reply) && own_recorded;
  reply.verdicts_recorded = recorded ? verdicts : 0;
}

void MetadataService::note(const placement::Node& node, const proto::HeartbeatRequest& request) {
  const NodeId id = node.id;
  parts_.liveness.heard(id);
  parts_.slow.hear(node, request);
  parts_.reports.set_unchecked(id, request.report_due || request.doubts > 0);
  if (request.reported)
    parts_.reports.add_whole(id, request.reported->missing, request.reported->unknown);
  const proto::DiskTotals space = proto::disk_totals(request);
  parts_.repair.heard(id, {space.capacity_bytes, space.used_bytes}, request.serves_clients,
                      request.repair_bytes_per_second);
  disks_[id] = {id, node.name, proto::disk_reports(request),
                request.compacted.value_or(proto::CompactionReport())};
  disks_[id].overloaded = request.overloaded;
  parts_.liveness.note_round_trip(request.node,
                                  std::chrono::microseconds(request.leader_round_trip_us));
  if (request.wall_seconds != 0)
    disks_[id].clock_ahead_seconds =
        static_cast<int32_t>(request.wall_seconds - proto::wall_seconds(parts_.env.wall_now()));
}

Task<Result<rpc::Reply>> MetadataService::shard_report(rpc::Call call) {
  proto::ShardReportRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!parts_.group.leading()) co_return redirect();
  CO_TRY_VOID(parts_.trust.check_sender(call.peer, request.node));
  const NodeId node = request.node;
  CO_TRY(reply, co_await parts_.others.compare_page(request));
  const bool whole = request.last && !reply.checked;
  parts_.reports.add(node, request.report, reply.missing, reply.unknown, whole);
  co_return leader_reply(parts_.group.host().applied(), to_wire(reply));
}

}  // namespace dogfs::nodes
