#include "nodes/metadata/leader/chunk_work.h"

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/damage.h"
#include "core/proto/cluster_codec.h"
#include "core/proto/cluster_messages.h"
#include "core/proto/namespace_codec.h"
#include "nodes/metadata/leader/adoption.h"
#include "nodes/metadata/leader/append_tasks.h"
#include "nodes/metadata/leader/deletion.h"
#include "nodes/metadata/leader/orphans.h"
#include "nodes/metadata/leader/repair.h"
#include "nodes/metadata/leader/rewriting/rewrites.h"
#include "nodes/metadata/leader/rollback_guard.h"
#include "nodes/metadata/leader/shard_comparison.h"

namespace dogfs::nodes {
namespace {

// After this many row budgets the leader stops, and the chunk server resends the rest of the page.
constexpr int kBudgetsPerReportPage = 16;
constexpr Duration kRestInReportPage = 5ms;

SeenLogPosition seen_log_position_of(const proto::HeartbeatRequest& request) {
  constexpr uint32_t kIncarnationMax = (1u << kIncarnationBits) - 1;
  const proto::LogMark mark = request.furthest.value_or(proto::LogMark());
  return {.node = request.node,
          .incarnation =
              Incarnation(static_cast<uint16_t>(std::min(mark.incarnation, kIncarnationMax))),
          .furthest = {.index = mark.index, .term = mark.term},
          .blocks = request.latest_blocks};
}

// The blocks that a server still works on. Empty if its disks are slow, so that its tasks time out.
std::set<BlockId> blocks_in_progress(const proto::HeartbeatRequest& request,
                                     const placement::ClusterMap& map) {
  const placement::Node* worker = map.find(request.node);
  if (worker == nullptr || worker->slow == placement::Slowness::kDisks) return {};
  return {request.working_on.begin(), request.working_on.end()};
}

// Trims the page down to these slots. Returns the block id at which the page now ends, or 0 if its
// end is unchanged.
BlockId restrict_to_slots(proto::ShardReportRequest& page, metadata::SlotRange slots) {
  std::erase_if(page.shards,
                [&](const auto& shard) { return !slots.contains(slot_of(shard.block)); });
  if (slots.last == metadata::kSlots - 1) return {};
  const Slot next(static_cast<uint16_t>(slots.last + 1));
  const BlockId end = compose_id<BlockId>(next, Incarnation(0), 0).prev();
  if (!page.last && page.upto <= end) return {};
  page.last = false;
  page.upto = end;
  return end;
}

}  // namespace

Task<Result<void>> ChunkWork::hear(proto::HeartbeatRequest request) {
  return parts_.rollback.hear(seen_log_position_of(request));
}

void ChunkWork::note(const proto::HeartbeatRequest& request) {
  parts_.rollback.heard_heartbeat(request.node, request.report_due);
  parts_.repair.hold(!parts_.rollback.trusted());
}

Task<> ChunkWork::answer(proto::HeartbeatRequest request, proto::HeartbeatReply& reply, Work work) {
  const NodeId node = request.node;
  parts_.rollback.heard_heartbeat(node, request.report_due);
  // The server repeats all that this reply does not confirm.
  const auto current = parts_.group.current();
  if (!current) co_return;
  const auto in_progress = blocks_in_progress(request, current->state().cluster_map());
  parts_.repair.working_on(node, in_progress);
  parts_.append_tasks.working_on(node, in_progress);
  if (!request.repair_trouble.empty()) parts_.repair.failed(node, request.repair_trouble);
  for (const BlockId block : request.unsalvageable) parts_.repair.unsalvageable(block);
  if (!request.deleted.empty() &&
      co_await record_deleted(*current, {node, proto::deleted_shards(request)}))
    reply.confirmed = request.deleted;
  parts_.repair.hold(!parts_.rollback.trusted());
  if (work == Work::kHandedOut && parts_.rollback.trusted()) {
    add_work(node, reply);
    for (const auto& task : parts_.rewrites.take(node, request.rewrites))
      reply.rewrite_tasks.push_back(proto::encode_rewrite_task(task));
  }
  if (!request.verdicts.empty())
    reply.verdicts_recorded = static_cast<uint32_t>(
        co_await record_verdicts(*current, node, proto::shard_verdicts(request)));
}

bool ChunkWork::wants_heartbeats() const {
  return parts_.deletion.has_orders() || parts_.orphans.has_orders() ||
         parts_.append_tasks.has_work() || parts_.rewrites.has_work() || parts_.repair.has_work() ||
         !parts_.rollback.confirms_log_position();
}

bool ChunkWork::awaits(NodeId node) const {
  return parts_.deletion.has_orders_for(node) || !parts_.orphans.orders_for(node, 1).empty() ||
         parts_.append_tasks.has_work_for(node) || parts_.rewrites.has_work_for(node) ||
         parts_.repair.has_work_for(node) || parts_.rollback.awaits(node);
}

std::optional<proto::LogMark> ChunkWork::confirmed_log_mark() const {
  const LogIndex applied = parts_.group.host().applied();
  const auto term = parts_.group.host().core().log().term_at(applied);
  if (!term || !parts_.rollback.confirms_log_position()) return std::nullopt;
  return proto::LogMark{parts_.group.state().settings().incarnation.value, applied, *term};
}

Task<Result<proto::ShardReportReply>> ChunkWork::compare_page(proto::ShardReportRequest page) {
  CO_TRY(current, co_await parts_.group.catch_up());
  const metadata::StateMachine& state = current.state();
  const metadata::SlotRange slots = state.tables().local().slots();
  if (!slots.contains(slot_of(page.after.next())))
    co_return fail(Code::kUnavailable, "the group has just been split; report again");
  const BlockId cut_at = restrict_to_slots(page, slots);
  proto::ShardReportReply reply;
  const NodeId node = page.node;
  SeenLogPosition testimony{.node = node, .incarnation = {}, .furthest = {}, .blocks = {}};
  for (int budgets = 1;; ++budgets) {
    for (const auto& orphan : compare(state, page, parts_.group.budget(), reply)) {
      parts_.orphans.suspect(node, orphan);
      testimony.blocks.push_back(orphan.block);
    }
    if (!reply.checked || budgets == kBudgetsPerReportPage || !takes_more_doubts(reply)) break;
    co_await env_.sleep(kRestInReportPage);
    if (!current.lasts() || state.tables().local().slots() != slots) break;
  }
  if (!reply.checked) reply.checked = cut_at;
  CO_TRY_VOID(co_await parts_.rollback.hear(std::move(testimony)));
  parts_.adoption.reported(page);
  co_return reply;
}

void ChunkWork::add_work(NodeId node, proto::HeartbeatReply& reply) {
  add_orders(node, reply);
  for (const auto& task : parts_.append_tasks.take(node)) reply.append_tasks.push_back(task);
  for (const auto& task : parts_.repair.take(node)) reply.repair_tasks.push_back(task);
}

// Orders to delete garbage come first. Orphans fill the rest of the reply.
void ChunkWork::add_orders(NodeId node, proto::HeartbeatReply& reply) const {
  const size_t most = limits::kDeletionsPerHeartbeatMax;
  const auto garbage = parts_.deletion.orders_for(node, most);
  for (const auto& order : garbage) reply.orders.push_back(order);
  for (const auto& orphan : parts_.orphans.orders_for(node, most - garbage.size()))
    reply.orders.push_back({orphan.block, orphan.index, orphan.generation, orphan.until});
}

Task<bool> ChunkWork::record_deleted(CurrentState current, metadata::AckDeleted deleted) {
  parts_.orphans.deleted(deleted.node, deleted.shards);
  // Builds from before append blocks know one generation for each block, and would stop at an entry
  // that names a generation.
  const uint32_t version = current.state().settings().cluster_version;
  if (version < metadata::kGenerationsDeletedVersion)
    for (auto& shard : deleted.shards) shard.generation = {};
  const auto done = co_await current.propose(std::move(deleted));
  co_return done.has_value();
}

// Most shard checks change nothing, and then cost no log entry and no new scan of the blocks.
Task<size_t> ChunkWork::record_verdicts(CurrentState current, NodeId node,
                                        std::vector<metadata::ShardVerdict> verdicts) {
  const size_t count = verdicts.size();
  // Shard reports omit unreadable shards, so only a shard check reveals a damaged orphan.
  for (const auto& verdict : verdicts)
    if (!verdict.sound)
      parts_.orphans.suspect(node, {.block = verdict.block,
                                    .index = verdict.index,
                                    .generation = verdict.generation,
                                    .until = {}});
  // An earlier proposal of the same shard checks may have been applied after it timed out.
  if (unconfirmed_verdicts_.erase(node) > 0) parts_.repair.shards_changed();
  // The block may have moved to a new group. The server repeats its shard checks, which are routed
  // there once the split is known.
  const metadata::SlotRange slots = current.tables().local().slots();
  for (const auto& verdict : verdicts)
    if (!slots.contains(slot_of(verdict.block))) co_return 0;
  std::erase_if(verdicts, [&](const metadata::ShardVerdict& verdict) {
    return !metadata::judged(current.tables(), node, verdict);
  });
  if (verdicts.empty()) co_return count;
  const metadata::JudgeShards entry{node, std::move(verdicts)};
  const uint32_t version = current.state().settings().cluster_version;
  // An old build would stop at the entry. The server repeats its shard checks until the upgrade.
  if (!metadata::check_version({.operation = entry}, version)) co_return 0;
  unconfirmed_verdicts_.insert(node);  // set first, since the wait may be cancelled
  const auto done = co_await current.propose(entry);
  parts_.repair.shards_changed();
  if (done) unconfirmed_verdicts_.erase(node);
  co_return done ? count : 0;
}

}  // namespace dogfs::nodes
