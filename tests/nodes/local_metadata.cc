#include "tests/nodes/local_metadata.h"

#include <algorithm>

#include "core/env/nursery.h"
#include "core/namespace/rules/cluster/cluster.h"
#include "core/namespace/store/tables.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/cluster_messages.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/namespace_codec.h"
#include "nodes/metadata/leader/shard_comparison.h"
#include "nodes/transport/clock/clock_calls.h"

namespace dogfs::nodes::testing {

MetadataModel::MetadataModel(ClusterId id, placement::Policy policy, uint64_t block_bytes,
                             uint32_t cell_bytes, uint32_t inline_bytes, uint32_t version)
    : cluster(id) {
  CHECK(apply(metadata::CreateCluster{id, policy, block_bytes, cell_bytes, inline_bytes, version})
            .has_value());
}

metadata::Response MetadataModel::apply(metadata::Operation operation) {
  metadata::Command command;
  command.operation = std::move(operation);
  return machine.apply(LogIndex(++index), command);
}

std::vector<MetadataModel::SparseBlock> MetadataModel::sparse_blocks() const {
  std::vector<SparseBlock> out;
  const metadata::Tables& tables = machine.tables();
  for (const auto& [key, since] :
       tables.local().rewrites().queue(metadata::RewriteReason::kSparse)) {
    if (key.live_percent >= limits::kPackLivePercentMin) break;
    out.push_back({BlockId(key.id), {}});
    const auto row = tables.block(BlockId(key.id));
    for (const auto& shard : row->shards) out.back().nodes.push_back(shard.node);
  }
  return out;
}

LocalMetadata::LocalMetadata(Env& env, MetadataModel& model, Address address)
    : env_(env),
      model_(model),
      address_(std::move(address)),
      server_(
          env,
          {.cluster = model.cluster, .node = NodeId(1), .store = StoreId(1), .credentials = {}}) {
  using rpc::Call;
  using rpc::Method;
  server_.handle(Method::kMetadataExecute, [this](Call c) { return execute(std::move(c)); });
  server_.handle(Method::kMetadataQuery, [this](Call c) { return query(std::move(c)); });
  server_.handle(Method::kMetadataExport, [this](Call) { return export_rows(); });
  server_.handle(Method::kRegisterNode, [this](Call c) { return register_node(std::move(c)); });
  server_.handle(Method::kHeartbeat, [this](Call c) { return heartbeat(std::move(c)); });
  server_.handle(Method::kShardReport, [this](Call c) { return shard_report(std::move(c)); });
  server_.handle_directly(Method::kClusterTime, [this](const Call&, rpc::Responder respond) {
    respond(answer(encode_cluster_time({env_.wall_now(), env_.wall_now()})));
  });
}

Task<> LocalMetadata::run() {
  return nursery(env_, [this](Nursery& children) { return serve(children); });
}

Task<> LocalMetadata::serve(Nursery& children) {
  children.spawn(server_.serve(std::move(*env_.network().listen(address_))));
  for (;;) {
    co_await env_.sleep(100ms);
    watch();
  }
}

// Who is silent is suspect; garbage is ordered deleted at once.
void LocalMetadata::watch() {
  std::vector<NodeId> silent;
  for (const auto& [id, node] : model_.machine.cluster_map().nodes()) {
    heard_.try_emplace(id, env_.now());
    if (node.state == placement::NodeState::kLive && env_.now() - heard_[id] > model_.suspect_after)
      silent.push_back(id);
  }
  for (const NodeId id : silent)
    model_.apply(metadata::SetNodeState{id, placement::NodeState::kSuspect, {}});
  end_lingering();
  while (model_.machine.removal_pending()) model_.apply(metadata::RemoveStep{100});
  metadata::OrderDeletion due;
  for (const auto& block : model_.machine.garbage({}, 100))
    if (!block.ordered && (block.waste != metadata::Waste::kReserved || !model_.compacts))
      due.blocks.push_back(block.block);
  for (const auto& former : model_.machine.formers({}, 100))
    if (!former.ordered) due.former.push_back(former.name);
  if (due != metadata::OrderDeletion()) model_.apply(due);
}

// Only of long files. The tests of mounts end it themselves.
void LocalMetadata::end_lingering() {
  const metadata::Tables& tables = model_.machine.tables();
  if (tables.settings().serves_mounts) return;
  metadata::EndLingering due;
  for (const metadata::FileHandle file : tables.local().posix().lingering())
    if (env_.now() - lingering_.try_emplace(file, env_.now()).first->second >= 5s)
      due.files.push_back(file);
  if (!due.files.empty()) model_.apply(due);
}

rpc::Reply LocalMetadata::answer(std::string body) const {
  proto::MetadataReply reply;
  reply.set_index(model_.index);
  reply.set_body(std::move(body));
  return {rpc::serialize(reply), {}};
}

Task<Result<rpc::Reply>> LocalMetadata::execute(rpc::Call call) {
  CO_TRY(command, proto::decode_command(call.message.text()));
  if (model_.refuses(command)) co_return fail(Code::kDenied, "the test refuses this command");
  ++model_.executed;
  model_.falsify(command.operation);
  if (model_.tells_time) command.wall = env_.wall_now();
  model_.on_call();
  const auto response = model_.machine.apply(LogIndex(++model_.index), command);
  if (response && std::holds_alternative<metadata::MoveBytes>(command.operation))
    model_.moves += static_cast<int>(std::get<metadata::StepTaken>(*response).entries);
  const auto reply = answer(proto::encode_response(response));
  if (model_.replies_to_lose > 0) {
    --model_.replies_to_lose;
    co_await env_.sleep(1h);
  }
  co_return reply;
}

Task<Result<rpc::Reply>> LocalMetadata::query(rpc::Call call) {
  CO_TRY(question, proto::decode_query(call.message.text()));
  model_.on_call();
  const auto* asker = question.asker ? &*question.asker : nullptr;
  co_return answer(proto::encode_answer(model_.machine.answer(question.query, asker)));
}

// In one part.
Task<Result<rpc::Reply>> LocalMetadata::export_rows() {
  const metadata::SettingsRow& row = model_.machine.tables().settings();
  proto::ExportPart part{.settings = {.cluster = model_.cluster,
                                      .incarnation = row.settings.incarnation,
                                      .policy = row.settings.policy,
                                      .block_bytes = row.settings.block_bytes,
                                      .cell_bytes = row.settings.cell_bytes,
                                      .inline_bytes = row.settings.inline_bytes,
                                      .next_node = row.next_node}};
  part.rows = model_.machine.freeze().next_rows(part.position, limits::kExportPieceBytes).rows;
  co_return answer(proto::encode_export_part(part));
}

Task<Result<rpc::Reply>> LocalMetadata::register_node(rpc::Call call) {
  proto::RegisterRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  CO_TRY(operation, proto::operation_of(request));
  if (request.node && model_.known_server_registers_in > Duration())
    co_await env_.sleep(model_.known_server_registers_in);
  const auto& map = model_.machine.cluster_map();
  if (!request.replace_lost)
    CO_TRY_VOID(metadata::check_blank(map, operation, request.disks[0].name));
  const auto starts = operation.starts;
  CO_TRY(done, model_.apply(std::move(operation)));
  const auto& registered = std::get<metadata::NodeRegistered>(done);
  heard_[registered.node] = env_.now();
  proto::RegisterReply reply;
  reply.node = registered.node;
  for (const auto& start : metadata::restored(map, registered.node, starts))
    reply.restored.push_back(start);
  co_return answer(to_wire(reply));
}

Task<Result<rpc::Reply>> LocalMetadata::heartbeat(rpc::Call call) {
  proto::HeartbeatRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  const NodeId id = request.node;
  const auto* node = model_.machine.cluster_map().find(id);
  if (node == nullptr || node->store != request.store)
    co_return fail(Code::kPrecondition, "node {} is not registered", id);
  heard_[id] = env_.now();
  model_.compacted[id] = request.compacted.value_or(proto::CompactionReport());
  if (node->state == placement::NodeState::kSuspect)
    model_.apply(metadata::SetNodeState{id, placement::NodeState::kLive, {}});
  proto::HeartbeatReply reply;
  if (const auto verdicts = proto::shard_verdicts(request); !verdicts.empty()) {
    model_.apply(metadata::JudgeShards{id, verdicts});
    model_.lost += std::ranges::count(verdicts, false, &metadata::ShardVerdict::sound);
    reply.verdicts_recorded = static_cast<uint32_t>(verdicts.size());
  }
  if (!request.deleted.empty()) {
    model_.apply(metadata::AckDeleted{id, proto::deleted_shards(request)});
    reply.confirmed = request.deleted;
  }
  const auto order = [&](BlockId block, PlacementVersion version, const auto& shards) {
    for (const auto& shard : shards) {
      if (shard.node != id) continue;
      auto& row = reply.orders.emplace_back();
      row.block = block;
      row.shard = shard.index;
      row.generation = shard.generation;
      row.placement_version = version;
    }
  };
  for (const auto& block : model_.machine.garbage({}, 100))
    if (block.ordered) order(block.block, block.placement_version, block.shards);
  for (const auto& former : model_.machine.formers({}, 100))
    if (former.ordered) order(former.name.block, former.placement_version, former.shards);
  if (model_.on_heartbeat) model_.on_heartbeat(request, reply);
  if (model_.hands_out_appends) hand_out_appends(id, reply);
  if (model_.compacts)
    for (const auto& block : model_.sparse_blocks())
      if (first_live(block.nodes) == id)
        reply.rewrite_tasks.push_back(proto::encode_rewrite_task(
            {.id = block.block.value,
             .target = {0, model_.machine.settings().policy, limits::kMiB, true},
             .emptied = {block.block}}));
  const auto& map = model_.machine.cluster_map();
  if (map.version() != request.map_version) reply.map = map.changes_since(request.map_version);
  co_return answer(to_wire(reply));
}

void LocalMetadata::hand_out_appends(NodeId node, proto::HeartbeatReply& reply) const {
  for (const auto& block : model_.machine.append_blocks({}, 100)) {
    const bool sealed = block.state == metadata::LocatedState::kSealed;
    std::vector<NodeId> servers;
    for (const auto& shard : block.shards) servers.push_back(shard.node);
    if (!(sealed || block.damaged) || first_live(servers) != node) continue;
    const auto kind = sealed ? metadata::AppendTaskKind::kConvert : metadata::AppendTaskKind::kSeal;
    reply.append_tasks.push_back({block.file, block.block, block.generation, kind});
  }
}

NodeId LocalMetadata::first_live(const std::vector<NodeId>& nodes) const {
  for (const NodeId node : nodes)
    if (model_.machine.cluster_map().find(node)->state == placement::NodeState::kLive) return node;
  return {};
}

Task<Result<rpc::Reply>> LocalMetadata::shard_report(rpc::Call call) {
  proto::ShardReportRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  model_.reports += static_cast<int>(request.shards.size());
  proto::ShardReportReply reply;
  uint64_t uncounted = 0;
  compare(model_.machine, request, {uncounted, 1}, reply);
  co_return answer(to_wire(reply));
}

}  // namespace dogfs::nodes::testing
