#include "nodes/metadata/metadata_service.h"

#include "core/namespace/cluster_version.h"
#include "core/namespace/damage.h"
#include "core/namespace/tables.h"
#include "core/proto/cluster.pb.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/namespace_codec.h"
#include "nodes/metadata/adoption.h"
#include "nodes/metadata/capabilities/renewal.h"
#include "nodes/metadata/leader_replies.h"
#include "nodes/metadata/memory/memory_watch.h"
#include "nodes/metadata/registration.h"
#include "nodes/metadata/repair.h"
#include "nodes/metadata/rights/roles.h"
#include "nodes/metadata/rollback_guard.h"
#include "nodes/metadata/shard_comparison.h"
#include "nodes/metadata/shard_reports.h"
#include "nodes/metadata/strays.h"
#include "nodes/metadata/trust/trust_book.h"
#include "nodes/metadata/unreadable_files.h"

namespace dogfs::nodes {
namespace {

// A change of capacity or use that is worth a log entry: an eighth of what is free, since placement
// weighs servers by that.
std::optional<metadata::SetNodeSpace> space_news(const placement::Node& known,
                                                 const proto::DiskTotals& now) {
  const uint64_t free = now.capacity_bytes - std::min(now.used_bytes, now.capacity_bytes);
  const uint64_t apart = std::max(free, known.free_bytes()) - std::min(free, known.free_bytes());
  if (apart <= known.free_bytes() / 8 && now.capacity_bytes == known.capacity_bytes)
    return std::nullopt;
  return metadata::SetNodeSpace{known.id, now.capacity_bytes, now.used_bytes};
}

Testimony testimony_of(const proto::HeartbeatRequest& request) {
  constexpr uint32_t kIncarnationMax = (1u << kIncarnationBits) - 1;
  const proto::LogMark& mark = request.furthest();
  Testimony testimony{.node = NodeId(request.node()),
                      .incarnation = Incarnation(
                          static_cast<uint16_t>(std::min(mark.incarnation(), kIncarnationMax))),
                      .furthest = {.index = LogIndex(mark.index()), .term = Term(mark.term())},
                      .blocks = {}};
  for (const uint64_t block : request.latest_blocks()) testimony.blocks.emplace_back(block);
  return testimony;
}

}  // namespace

void MetadataService::register_with(rpc::Server& server) {
  using rpc::Call;
  using rpc::Method;
  const auto handle = [&](Method method,
                          Task<Result<rpc::Reply>> (MetadataService::*handler)(Call)) {
    server.handle(method, [this, handler](Call call) { return (this->*handler)(std::move(call)); });
  };
  handle(Method::kMetadataStatus, &MetadataService::status);
  handle(Method::kMetadataExport, &MetadataService::export_rows);
  handle(Method::kRegisterNode, &MetadataService::register_node);
  handle(Method::kHeartbeat, &MetadataService::heartbeat);
  handle(Method::kShardReport, &MetadataService::shard_report);
  serve_renewals(parts_.env, parts_.group, parts_.peers, server);
}

rpc::Reply MetadataService::redirect() const {
  return redirection(parts_.group.host().core(), parts_.peers);
}

Task<Result<rpc::Reply>> MetadataService::export_rows(rpc::Call call) {
  CO_TRY(question, proto::decode_export(call.message.text()));
  if (!parts_.group.leading()) co_return redirect();
  auto safe = co_await parts_.group.host().read_barrier();
  if (!safe && safe.error().is(Code::kNotLeader)) co_return redirect();
  if (!safe) co_return fail(safe.error());
  CO_TRY(part, parts_.exports.part(question));
  co_return leader_reply(parts_.group.host().applied(), proto::encode_export_part(part));
}

Task<Result<rpc::Reply>> MetadataService::status(rpc::Call call) {
  const raft::Core& core = parts_.group.host().core();
  proto::MetadataStatusReply reply;
  reply.set_node(core.self().node.value);
  reply.set_store(core.self().store.value);
  reply.set_role(std::string(raft::role_name(core.role())));
  reply.set_term(core.term().value);
  reply.mutable_leader()->set_leader(core.leader().node.value);
  reply.mutable_leader()->set_address(parts_.peers.address(core.leader().node).to_string());
  reply.set_commit(core.commit().value);
  reply.set_applied(parts_.group.host().applied().value);
  reply.set_last(core.last().index.value);
  reply.set_snapshot(core.log().snapshot().last.index.value);
  reply.set_cluster(cluster_.value);
  reply.set_memory_bytes(parts_.memory.own().bytes);
  reply.set_memory_limit_bytes(parts_.memory.own().limit_bytes);
  reply.set_security(static_cast<uint32_t>(parts_.trust.state().mode));
  reply.set_joint(core.configuration().joint());
  if (const auto* self = parts_.group.state().cluster_map().find(core.self().node)) {
    reply.set_name(self->name);
    reply.set_address(self->address);
  }
  for (const auto& member : core.configuration().members()) describe(member, *reply.add_members());
  if (parts_.group.leading()) {
    describe_disks(reply);
    proto::encode(parts_.repair.report(), *reply.mutable_repair());
    reply.mutable_repair()->set_rollback(parts_.rollback.evidence());
    const trust::Role role = call.peer.principal.role;
    if (role == trust::Role::kUnchecked || rights::kOperators.has(role))
      for (const std::string& path : parts_.unreadable_files.paths())
        reply.mutable_repair()->add_unreadable_files(path);
  }
  co_return rpc::Reply{rpc::serialize(reply), {}};
}

void MetadataService::describe_disks(proto::MetadataStatusReply& reply) const {
  for (const auto& [id, disks] : disks_) {
    const auto* node = parts_.group.state().cluster_map().find(id);
    if (node == nullptr || node->state == placement::NodeState::kGone) continue;
    auto& row = *reply.add_disks();
    proto::encode(disks, row);
    row.set_dead(parts_.liveness.dead(id));
    row.set_unchecked(parts_.reports.unchecked(id));
    proto::encode(parts_.deletion.freeing(id), *row.mutable_freeing());
  }
}

void MetadataService::describe(const raft::Member& member, proto::MemberStatus& row) const {
  const RaftHost& host = parts_.group.host();
  const raft::Core& core = host.core();
  row.set_node(member.node.value);
  row.set_store(member.store.value);
  row.set_voter(core.configuration().is_voter(member));
  row.set_part(std::string(raft::part_name(core.configuration(), member)));
  if (const auto* node = parts_.group.state().cluster_map().find(member.node)) {
    row.set_name(node->name);
    row.set_address(node->address);
  }
  if (core.followers() == nullptr) return;
  row.set_heard(core.is_heard(member));
  row.set_short_of_space(core.is_short_of_space(member));
  const MemoryUse memory = parts_.memory.of(member);
  row.set_memory_bytes(memory.bytes);
  row.set_memory_limit_bytes(memory.limit_bytes);
  if (member == core.self()) row.set_match(core.durable().value);
  const auto progress = core.followers()->find(member);
  if (progress == core.followers()->end()) return;
  row.set_match(progress->second.match().value);
  row.set_progress(std::string(raft::progress_state_name(progress->second.state())));
  if (host.sending().to != member) return;
  row.set_snapshot_sent(host.sending().sent);
  row.set_snapshot_bytes(host.sending().bytes);
}

Task<Result<rpc::Reply>> MetadataService::register_node(rpc::Call call) {
  proto::RegisterRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!parts_.group.leading()) co_return redirect();
  CO_TRY_VOID(co_await parts_.trust.check_registration(call.peer, request, parts_.liveness));
  const bool blank = request.node() == 0;
  CO_TRY_VOID(co_await parts_.rollback.hear(
      {.node = NodeId(request.node()), .incarnation = {}, .furthest = {}, .blocks = {}}));
  // It might get the id of a server that joined after the copy was made.
  if (blank && !parts_.rollback.evidence().empty())
    co_return fail(Code::kUnavailable,
                   "no new server joins while the metadata are rolled back; see dogfs status");
  auto reply = co_await register_chunk_server(parts_.group, parts_.liveness, std::move(request));
  if (!reply && reply.error().is(Code::kNotLeader)) co_return redirect();
  if (!reply) co_return fail(reply.error());
  parts_.reports.set_unchecked(NodeId(reply->node()), true);
  if (blank) parts_.rollback.joined(NodeId(reply->node()));
  CO_TRY_VOID(co_await parts_.trust.confirm(call.peer.principal, NodeId(reply->node())));
  reply->set_trust_stamp(parts_.env.trust()->stamp());
  co_return leader_reply(parts_.group.host().applied(), reply->SerializeAsString());
}

Task<Result<rpc::Reply>> MetadataService::heartbeat(rpc::Call call) {
  proto::HeartbeatRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!parts_.group.leading()) co_return redirect();
  CO_TRY_VOID(parts_.trust.check_sender(call.peer, NodeId(request.node())));
  const NodeId node(request.node());
  const placement::Node* known = parts_.group.state().cluster_map().find(node);
  if (known == nullptr || known->store.value == request.store()) {
    CO_TRY_VOID(co_await parts_.rollback.hear(testimony_of(request)));
    known = parts_.group.state().cluster_map().find(node);
  }
  if (known == nullptr || known->store.value != request.store())
    co_return fail(Code::kPrecondition, "node {} with this store is not registered", node);
  note(*known, request);
  if (const auto news = space_news(*known, proto::disk_totals(request)))
    co_await parts_.group.propose(*news);  // refused or not: the next heartbeat says it again
  proto::HeartbeatReply reply;
  if (request.deleted_size() > 0 && co_await record_deleted({node, proto::deleted_shards(request)}))
    *reply.mutable_confirmed() = request.deleted();
  parts_.repair.hold(!parts_.rollback.trusted());
  if (parts_.rollback.trusted()) add_work(node, reply);
  if (request.verdicts_size() > 0)
    reply.set_verdicts_recorded(
        static_cast<uint32_t>(co_await record_verdicts(node, proto::shard_verdicts(request))));
  const LogIndex applied = parts_.group.host().applied();
  const auto term = parts_.group.host().core().log().term_at(applied);
  if (term && parts_.rollback.vouches()) {
    reply.mutable_applied()->set_incarnation(parts_.group.state().settings().incarnation.value);
    reply.mutable_applied()->set_index(applied.value);
    reply.mutable_applied()->set_term(term->value);
  }
  reply.set_cluster_version(parts_.group.state().settings().cluster_version);
  reply.set_trust_stamp(parts_.env.trust()->stamp());
  reply.set_report_wanted(parts_.reports.take_wanted(node));
  const auto& map = parts_.group.state().cluster_map();
  if (map.version() != MapVersion(request.map_version()))
    proto::encode(map.changes_since(MapVersion(request.map_version())), *reply.mutable_map());
  co_return leader_reply(parts_.group.host().applied(), reply.SerializeAsString());
}

void MetadataService::note(const placement::Node& node, const proto::HeartbeatRequest& request) {
  const NodeId id = node.id;
  parts_.liveness.heard(id);
  parts_.rollback.heard_heartbeat(id, request.report_due());
  parts_.reports.set_unchecked(id, request.report_due() || request.doubts() > 0);
  const proto::DiskTotals space = proto::disk_totals(request);
  parts_.repair.heard(id, {space.capacity_bytes, space.used_bytes}, request.serves_clients(),
                      request.repair_bytes_per_second());
  if (!request.repair_trouble().empty()) parts_.repair.failed(id, request.repair_trouble());
  for (const uint64_t block : request.unsalvageable()) parts_.repair.unsalvageable(BlockId(block));
  disks_[id] = {id, node.name, proto::disk_reports(request), proto::decode(request.compacted())};
  if (request.wall_seconds() != 0)
    disks_[id].clock_ahead_seconds =
        static_cast<int32_t>(request.wall_seconds() - proto::wall_seconds(parts_.env.wall_now()));
}

void MetadataService::add_work(NodeId node, proto::HeartbeatReply& reply) {
  add_orders(node, reply);
  for (const auto& task : parts_.append_tasks.take(node))
    proto::encode(task, *reply.add_append_tasks());
  for (const BlockId block : parts_.compaction.take(node)) reply.add_sparse_blocks(block.value);
  for (const auto& task : parts_.repair.take(node)) proto::encode(task, *reply.add_repair_tasks());
}

// Garbage first; what no row names waits for as long as there is some.
void MetadataService::add_orders(NodeId node, proto::HeartbeatReply& reply) const {
  const auto add = [&](BlockId block, uint32_t shard, Generation generation,
                       PlacementVersion until) {
    auto& row = *reply.add_orders();
    row.set_block(block.value);
    row.set_shard(shard);
    row.set_generation(generation.value);
    row.set_placement_version(until.value);
  };
  const size_t most = limits::kDeletionsPerHeartbeatMax;
  const auto garbage = parts_.deletion.orders_for(node, most);
  for (const auto& order : garbage)
    add(order.block, order.shard, order.generation, order.placement_version);
  for (const auto& stray : parts_.strays.orders_for(node, most - garbage.size()))
    add(stray.block, stray.index, stray.generation, stray.until);
}

Task<bool> MetadataService::record_deleted(metadata::AckDeleted deleted) {
  parts_.strays.deleted(deleted.node, deleted.shards);
  // Before append blocks a block had one generation, and servers that do not know it said of more
  // would stop at the entry.
  const uint32_t version = parts_.group.state().settings().cluster_version;
  if (version < metadata::kGenerationsDeletedVersion)
    for (auto& shard : deleted.shards) shard.generation = {};
  const auto done = co_await parts_.group.propose(std::move(deleted));
  co_return done.has_value();
}

// Most verdicts change nothing: they cost no log entry, and no new survey of the blocks.
Task<size_t> MetadataService::record_verdicts(NodeId node,
                                              std::vector<metadata::ShardVerdict> verdicts) {
  const size_t count = verdicts.size();
  // Reports leave out what cannot be read, so this is the only word of a damaged stray.
  for (const auto& verdict : verdicts)
    if (!verdict.sound)
      parts_.strays.suspect(node, {.block = verdict.block,
                                   .index = verdict.index,
                                   .generation = verdict.generation,
                                   .until = {}});
  // An earlier proposal of the same verdicts may have been applied after it timed out.
  if (verdicts_in_doubt_.erase(node) > 0) parts_.repair.shards_changed();
  std::erase_if(verdicts, [&](const metadata::ShardVerdict& verdict) {
    return !metadata::judged(parts_.group.state().tables(), node, verdict);
  });
  if (verdicts.empty()) co_return count;
  const metadata::JudgeShards judge{node, std::move(verdicts)};
  const uint32_t version = parts_.group.state().settings().cluster_version;
  // An old build would stop at the entry: the server says it again when there is none.
  if (!metadata::check_version({.operation = judge}, version)) co_return 0;
  const auto done = co_await parts_.group.propose(judge);
  parts_.repair.shards_changed();
  if (!done) verdicts_in_doubt_.insert(node);
  co_return done ? count : 0;
}

Task<Result<rpc::Reply>> MetadataService::shard_report(rpc::Call call) {
  proto::ShardReportRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!parts_.group.leading()) co_return redirect();
  CO_TRY_VOID(parts_.trust.check_sender(call.peer, NodeId(request.node())));
  proto::ShardReportReply reply;
  const NodeId node(request.node());
  Testimony testimony{.node = node, .incarnation = {}, .furthest = {}, .blocks = {}};
  for (const auto& stray : compare(parts_.group.state().tables(), request, reply)) {
    parts_.strays.suspect(node, stray);
    testimony.blocks.push_back(stray.block);
  }
  CO_TRY_VOID(co_await parts_.rollback.hear(std::move(testimony)));
  parts_.adoption.reported(request);
  const bool whole = request.last() && reply.checked() == 0;
  parts_.reports.add(node, request.report(), reply.missing(), reply.unknown(), whole);
  co_return leader_reply(parts_.group.host().applied(), reply.SerializeAsString());
}

}  // namespace dogfs::nodes
