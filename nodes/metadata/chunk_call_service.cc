#include "nodes/metadata/chunk_call_service.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "core/env/event.h"
#include "core/env/nursery.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/group_news.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/chunk_server_routing.h"
#include "nodes/metadata/replica_router.h"
#include "nodes/metadata/security/trust/trust_store.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kStatusReplyLifetime = 1s;
constexpr Duration kSharesLimit =
    waits::kInsideHeartbeat;  // bounds the wait for a leader that has lost its majority

// One group's part of a chunk server's call.
struct GroupShare {
  GroupReplica* replica = nullptr;
  proto::HeartbeatRequest request = {};
  std::vector<uint32_t> verdicts;  // the positions of this group's shard checks in the call
  proto::HeartbeatReply reply = {};
};

bool group_awaits(const GroupReplica& replica, NodeId node) {
  return replica.chunk_work.awaits(node) || replica.reports.is_wanted(node);
}

bool group_owns(const GroupReplica& replica, BlockId block) {
  return replica.group.state().tables().local().slots().contains(slot_of(block));
}

GroupShare share_of_group(GroupReplica& replica, const proto::HeartbeatRequest& whole) {
  GroupShare share{.replica = &replica};
  proto::HeartbeatRequest& part = share.request;
  part.node = whole.node;
  part.report_due = whole.report_due;
  part.repair_trouble = whole.repair_trouble;
  part.latest_blocks = whole.latest_blocks;
  part.rewrites = whole.rewrites;
  part.working_on = whole.working_on;
  for (const BlockId block : whole.unsalvageable)
    if (group_owns(replica, block)) part.unsalvageable.push_back(block);
  for (const metadata::DeletedShard& shard : whole.deleted)
    if (group_owns(replica, shard.block)) part.deleted.push_back(shard);
  for (uint32_t i = 0; i < whole.verdicts.size(); ++i) {
    if (!group_owns(replica, whole.verdicts[i].block)) continue;
    part.verdicts.push_back(whole.verdicts[i]);
    share.verdicts.push_back(i);
  }
  return share;
}

// Only a leader whose state is current may say that a shard check changes nothing.
Task<> answer_share(GroupShare& share, ChunkWork::Work work, size_t& left, Event& all_done) {
  GroupReplica& replica = *share.replica;
  Result<void> fit;
  if (!share.verdicts.empty())
    if (auto current = co_await replica.group.host().read_barrier(); !current)
      fit = fail(current.error());
  if (fit) fit = co_await replica.chunk_work.hear(share.request);
  if (fit) co_await replica.chunk_work.answer(share.request, share.reply, work);
  if (--left == 0) all_done.set();
}

Task<> await_shares(Event& all_done, Duration limit) { co_await all_done.wait_for(limit); }

}  // namespace

ChunkCallService::ChunkCallService(Env& env, ReplicaRouter& groups, const TrustStore& trust)
    : env_(env),
      groups_(groups),
      trust_(trust),
      status_reply_(std::make_unique<proto::ChunkServerBriefing>()),
      leaders_(std::make_unique<proto::LeaderTable>()) {
  groups_.set_status_report_hooks({.tell = [this](proto::GroupNews& news) { tell(news); },
                                   .hear = [this](const proto::GroupNews& news) { hear(news); }});
}

ChunkCallService::~ChunkCallService() = default;

void ChunkCallService::register_with(rpc::Server& server) {
  server.handle(rpc::Method::kChunkCall,
                [this](rpc::Call call) { return answer(std::move(call)); });
}

void ChunkCallService::tell(proto::GroupNews& news) {
  MetadataGroup& root = groups_.root().group;
  if (!chunk_servers_call_leaders(root)) return;
  asked_at_ = env_.now();
  proto::ChunkServerSummary& summary = news.chunks.emplace();
  summary.sender = root.host().core().self().node;
  summary.leaders_digest = leaders_->digest;
  std::vector<GroupReplica*> busy = groups_.leading();
  std::erase_if(busy, [](const GroupReplica* replica) {
    return !replica->chunk_work.wants_heartbeats() && !replica->reports.any_wanted() &&
           replica->rollback.has_heard_everybody();
  });
  for (const auto& [id, node] : root.state().cluster_map().nodes()) {
    const auto awaits = [&](const GroupReplica* replica) { return group_awaits(*replica, id); };
    if (node.kind == placement::NodeKind::kChunk && std::ranges::any_of(busy, awaits))
      summary.awaited.push_back(id);
  }
  for (auto& [node, pulse] : pulses_) {
    proto::ChunkServerNews& row = summary.pulses.emplace_back();
    row.node = node;
    row.silent_ms = static_cast<uint64_t>(to_ms(env_.now() - pulse.at));
    row.serves_clients = pulse.serves_clients;
    pulse.sent = true;
  }
}

void ChunkCallService::hear(const proto::GroupNews& news) {
  *status_reply_ = news.briefing.value_or(proto::ChunkServerBriefing());
  briefed_at_ = asked_at_;
  if (status_reply_->leaders) *leaders_ = *status_reply_->leaders;
  std::erase_if(pulses_, [](const auto& pulse) { return pulse.second.sent; });
}

Task<Result<rpc::Reply>> ChunkCallService::answer(rpc::Call call) {
  proto::ChunkCall request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  CO_TRY_VOID(check_caller(call.peer, request));
  if (const auto* pulse = std::get_if<proto::Pulse>(&request.call))
    co_return gather(request.node, *pulse);
  if (auto* work = std::get_if<proto::HeartbeatRequest>(&request.call)) {
    work->node = request.node;
    CO_TRY_VOID(order_.admit(*work));
    co_return co_await exchange_work(std::move(*work));
  }
  if (auto* page = std::get_if<proto::ShardReportRequest>(&request.call)) {
    page->node = request.node;
    co_return co_await compare_page(std::move(*page));
  }
  co_return fail(Code::kUnsupported, "this server does not know the request; upgrade it");
}

Result<void> ChunkCallService::check_caller(const rpc::Peer& peer,
                                            const proto::ChunkCall& request) const {
  const NodeId node = request.node;
  TRY_VOID(trust_.check_sender(peer, node));
  const Duration holds_for =
      groups_.root().group.host().stretched(kStatusReplyLifetime, round_trips::kCommit);
  // With an older trust state this server may not know of a revocation yet.
  if (status_reply_->tenure == 0 || env_.now() - briefed_at_ > holds_for ||
      trust_.state().version < status_reply_->trust_version)
    return fail(Code::kUnavailable, "this server has no news from the metadata leader; try again");
  const placement::Node* known = groups_.root().group.state().cluster_map().find(node);
  if (known == nullptr || known->store != request.store)
    return fail(Code::kPrecondition, "node {} with this store is not registered", node);
  if (!std::holds_alternative<proto::ShardReportRequest>(request.call) &&
      request.tenure != status_reply_->tenure)
    return fail(Code::kUnavailable, "the metadata leader has changed; send it a heartbeat first");
  return {};
}

Result<rpc::Reply> ChunkCallService::gather(NodeId node, const proto::Pulse& pulse) {
  const Gathered gathered{.at = env_.now(), .serves_clients = pulse.serves_clients};
  if (!pulses_.emplace(node, gathered).second)
    return fail(Code::kUnavailable,
                "the last pulse has not reached the metadata leader; send it a heartbeat");
  proto::HeartbeatReply reply;
  reply.tenure = status_reply_->tenure;
  reply.trust_stamp = status_reply_->trust_stamp;
  reply.applied = status_reply_->applied;
  if (leaders_->digest != pulse.leaders_digest) reply.leaders = *leaders_;
  for (const proto::AwaitedServers& caller : status_reply_->awaited)
    if (std::ranges::binary_search(caller.nodes, node)) reply.callers.push_back(caller.address);
  const placement::ClusterMap& map = groups_.root().group.state().cluster_map();
  if (map.version() > pulse.map_version) reply.map = map.changes_since(pulse.map_version);
  return rpc::Reply{rpc::serialize(reply), {}};
}

// Passes a heartbeat to each group that this server leads. The sender repeats unconfirmed items.
Task<Result<rpc::Reply>> ChunkCallService::exchange_work(proto::HeartbeatRequest request) {
  std::vector<GroupShare> shares;
  for (GroupReplica* replica : groups_.leading())
    shares.push_back(share_of_group(*replica, request));
  const auto work = status_reply_->trusted ? ChunkWork::Work::kHandedOut : ChunkWork::Work::kHeld;
  size_t left = shares.size();
  Event all_done(env_);
  if (left > 0)
    co_await nursery(env_, [&](Nursery& answers) {
      for (GroupShare& share : shares) answers.spawn(answer_share(share, work, left, all_done));
      return await_shares(
          all_done, groups_.root().group.host().stretched(kSharesLimit, round_trips::kCommit));
    });
  const NodeId node = request.node;
  proto::HeartbeatReply reply;
  for (GroupShare& share : shares) {
    if (share.reply.verdicts_recorded == share.verdicts.size())
      for (const uint32_t index : share.verdicts) reply.verdicts_taken.push_back(index);
    reply.add_work_of(share.reply);
    if (share.replica->reports.take_report_request(node, false)) reply.report_wanted = true;
    if (group_awaits(*share.replica, node)) reply.more_work = true;
  }
  co_return rpc::Reply{rpc::serialize(reply), {}};
}

Task<Result<rpc::Reply>> ChunkCallService::compare_page(proto::ShardReportRequest page) {
  for (GroupReplica* replica : groups_.leading()) {
    if (!group_owns(*replica, page.after.next())) continue;
    CO_TRY_VOID(co_await replica->group.host().read_barrier());
    CO_TRY(reply, co_await replica->chunk_work.compare_page(page));
    co_return rpc::Reply{rpc::serialize(reply), {}};
  }
  co_return fail(Code::kUnavailable, "this server does not lead the group of block {}; try again",
                 page.after.next());
}

}  // namespace dogfs::nodes
