#include "nodes/metadata/server_service.h"

#include <charconv>

#include "core/namespace/cluster_version.h"
#include "core/proto/metadata.pb.h"
#include "core/repair/rows.h"
#include "nodes/metadata/audit.h"
#include "nodes/metadata/leader_replies.h"
#include "nodes/metadata/liveness.h"
#include "nodes/metadata/repair.h"
#include "nodes/metadata/shard_reports.h"

namespace dogfs::nodes {
namespace {

using placement::Node;
using placement::NodeKind;
using placement::NodeState;
using repair::StopEffect;

constexpr Duration kPauseBetweenPages = 1ms;

// 0: it is none.
NodeId id_of(const std::string& text) {
  NodeId id;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, id.value);
  return error == std::errc() && rest == end ? id : NodeId();
}

Error new_leader() {
  return {Code::kUnavailable, "another metadata server has come to lead; ask again"};
}

}  // namespace

void ServerService::register_with(rpc::Server& server) {
  server.handle(rpc::Method::kChangeServers,
                audited(env_, [this](rpc::Call call) { return change(std::move(call)); }));
}

Task<Result<rpc::Reply>> ServerService::change(rpc::Call call) {
  proto::ChangeServersRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!group_.leading()) co_return redirection(group_.host().core(), peers_);
  CO_TRY_VOID(co_await group_.host().read_barrier());
  CO_TRY(servers, find(request));
  StopEffect effect(group_.state().cluster_map(), servers, silence());
  CO_TRY_VOID(co_await look_at_blocks(effect));
  switch (request.action()) {
    case proto::EMPTY:
      CO_TRY_VOID(check_empty(servers, effect));
      CO_TRY_VOID(co_await set_state(std::move(servers), NodeState::kDraining));
      break;
    case proto::SERVE: CO_TRY_VOID(co_await set_state(std::move(servers), NodeState::kLive)); break;
    case proto::REMOVE:
      CO_TRY_VOID(check_remove(effect, request.lost()));
      CO_TRY_VOID(co_await set_state(std::move(servers), NodeState::kGone));
      break;
    case proto::REPORT:
      for (const NodeId server : servers) reports_.want(server);
      break;
    default: break;
  }
  co_return answer(effect);
}

Result<std::set<NodeId>> ServerService::find(const proto::ChangeServersRequest& request) const {
  const auto& map = group_.state().cluster_map();
  std::set<NodeId> servers;
  for (const std::string& text : request.servers()) {
    const Node* node = map.find(std::string_view(text));
    if (node == nullptr) node = map.find(id_of(text));
    if (node == nullptr || node->kind != NodeKind::kChunk || node->state == NodeState::kGone)
      return fail(Code::kNotFound,
                  "'{}' is no chunk server of this cluster; dogfs admin disks shows them", text);
    servers.insert(node->id);
  }
  if (servers.empty()) return fail(Code::kInvalid, "no chunk server was named");
  return servers;
}

// One that dies while it is emptied keeps that state.
repair::Silence ServerService::silence() const {
  repair::Silence silence;
  for (const auto& [id, node] : group_.state().cluster_map().nodes())
    if (node.state == NodeState::kDraining && liveness_.silent(id)) silence.suspect.insert(id);
  return silence;
}

Task<Result<void>> ServerService::look_at_blocks(StopEffect& effect) {
  const Term term = group_.term();
  for (BlockId after;;) {
    after = repair::visit_blocks(group_.state(), after,
                                 [&](BlockId, const metadata::BlockRow& row) { effect.add(row); });
    if (!after) co_return Result<void>();
    co_await env_.sleep(kPauseBetweenPages);
    if (!group_.leads(term)) co_return fail(new_leader());
  }
}

Result<void> ServerService::check_empty(const std::set<NodeId>& servers,
                                        const StopEffect& effect) const {
  const auto& state = group_.state();
  if (state.settings().cluster_version < metadata::kPlacementsVersion)
    return fail(
        Code::kPrecondition,
        "the cluster runs as version {}, which moves no shards: dogfs admin upgrade, once all "
        "servers run this build",
        state.settings().cluster_version);
  if (effect.without_place() > 0)
    return fail(
        Code::kPrecondition,
        "{} blocks have more shards than the {} chunk servers that would be left can take, one "
        "each; add chunk servers first",
        effect.without_place(), effect.live());
  uint64_t needed = 0;
  uint64_t free = 0;
  for (const auto& [node, use] : effect.use()) needed += use.bytes;
  for (const auto& [id, node] : state.cluster_map().nodes())
    if (node.kind == NodeKind::kChunk && node.state == NodeState::kLive && !servers.contains(id))
      free += node.free_bytes();
  if (needed <= free) return {};
  return fail(Code::kNoSpace,
              "{} bytes are to be moved, and the others have {} left; add disks first", needed,
              free);
}

Result<void> ServerService::check_remove(const StopEffect& effect, bool lost) const {
  for (const auto& [id, use] : effect.use()) {
    const std::string& name = group_.state().cluster_map().find(id)->name;
    if (use.shards > 0 && !lost)
      return fail(
          Code::kPrecondition,
          "{} has shards of {} blocks: empty it first (dogfs admin drain {}), or say that it "
          "is lost for good (--lost)",
          name, use.shards, name);
    if (!liveness_.silent(id))
      return fail(Code::kPrecondition, "{} still runs: stop it first, or it would join again",
                  name);
  }
  return {};
}

Task<Result<void>> ServerService::set_state(std::set<NodeId> servers, NodeState state) {
  for (const NodeId id : servers) {
    const Node* node = group_.state().cluster_map().find(id);
    if (node == nullptr || node->state == state) continue;
    // One that is not being emptied is judged by whether it answers.
    if (state == NodeState::kLive && node->state != NodeState::kDraining) continue;
    CO_TRY_VOID(co_await group_.propose(metadata::SetNodeState{id, state, {}}));
  }
  co_return Result<void>();
}

rpc::Reply ServerService::answer(const StopEffect& effect) const {
  const auto& state = group_.state();
  proto::ChangeServersReply reply;
  std::set<NodeId> servers;
  for (const auto& [id, use] : effect.use()) {
    const Node* node = state.cluster_map().find(id);
    auto& row = *reply.add_servers();
    row.set_node(id.value);
    row.set_name(node->name);
    row.set_address(node->address);
    row.set_silent(liveness_.silent(id));
    servers.insert(id);
    row.set_state(static_cast<uint32_t>(node->state));
    row.set_shards(use.shards);
    row.set_bytes(use.bytes);
    const ShardReports::Told told = reports_.told(id);
    row.set_reports(told.reports);
    row.set_missing(told.missing);
    row.set_unknown(told.unknown);
  }
  for (const auto& [id, node] : state.cluster_map().nodes()) {
    if (node.kind != NodeKind::kChunk || node.state != NodeState::kLive || servers.contains(id))
      continue;
    reply.add_targets(node.name);
    reply.set_bytes_per_second(reply.bytes_per_second() + repair_.bytes_per_second(id));
  }
  if (const auto possible = check_empty(servers, effect); !possible)
    reply.set_obstacle(possible.error().message);
  else if (effect.stuck() > 0)
    reply.set_obstacle(
        fmt::format("{} blocks have too few shards left to be moved; start the silent chunk "
                    "servers, or remove the files that dogfs fsck names",
                    effect.stuck()));
  reply.set_unreadable(effect.unreadable());
  reply.set_at_risk(effect.at_risk());
  reply.set_without_place(effect.without_place());
  reply.set_writable(effect.live() >= state.settings().policy.min_shards());
  return leader_reply(group_.host().applied(), reply.SerializeAsString());
}

}  // namespace dogfs::nodes
