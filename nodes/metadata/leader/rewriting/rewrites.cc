#include "nodes/metadata/leader/rewriting/rewrites.h"

#include <algorithm>
#include <ranges>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/rewriting/conversions.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kRewritesIdlePause = 1s;
constexpr Duration kRewritesBusyPause = 50ms;
// Limits on the recodings that one metadata group runs at one chunk server.
constexpr size_t kRecodingsPerServer = 16;
constexpr uint64_t kRecodedBytesPerServer = 256 * limits::kMiB;

bool is_live_chunk_server(const placement::Node* node) {
  return node != nullptr && node->kind == placement::NodeKind::kChunk &&
         node->state == placement::NodeState::kLive;
}

}  // namespace

// Polls often while there is work, or while a conversion is about to mark its next blocks.
Duration Rewrites::pause() const {
  const metadata::Tables& tables = group_.state().tables();
  const bool expects_marks = !tables.local().rewrites().conversions().empty() &&
                             tables.local().counters().converting_blocks == 0;
  return has_work() || expects_marks ? kRewritesBusyPause : kRewritesIdlePause;
}

Task<> Rewrites::turn(Term) {
  if (group_.state().settings().cluster_version < metadata::kAgingVersion ||
      group_.state().tables().settings().importing)
    co_return;
  for (auto at = running_.begin(); at != running_.end();)
    if (const NodeId node = (at++)->first;
        !is_live_chunk_server(group_.state().cluster_map().find(node)))
      end_tasks(node, {});
  add_credit();
  std::vector<metadata::Operation> operations;
  const RewritePlanner::PlanningContext now = moment();
  auto budget = group_.budget();
  for (size_t i = 0; i < ready_.size(); ++i) {
    using enum metadata::RewriteReason;
    const auto reason = static_cast<metadata::RewriteReason>(i);
    const size_t each = reason == kStandIn || reason == kMarked ? kRecodingsPerServer : 1;
    planner_.plan(reason, now, budget, {ready_[i], each * servers_, operations});
  }
  if (!budget.left()) continue_soon();
  for (metadata::Operation& operation : operations) {
    if (!in_term()) co_return;
    if (co_await group_.propose(std::move(operation))) continue_soon();
  }
}

RewritePlanner::PlanningContext Rewrites::moment() {
  const Instant now = env_.now();
  const LogIndex applied = group_.state().applied();
  if (applied_.empty() || now - applied_.back().first >= kRewritesIdlePause)
    applied_.emplace_back(now, applied);
  while (applied_.size() > 1 &&
         now - applied_[1].first >= std::max(options_.sparse_for, options_.inline_for))
    applied_.pop_front();
  bool scarce = false;
  servers_ = 0;
  for (const auto& [id, node] : group_.state().cluster_map().nodes()) {
    if (!is_live_chunk_server(&node)) continue;
    ++servers_;
    scarce = scarce || node.free_bytes() < node.capacity_bytes / 5;
  }
  const bool pressed = group_.memory_pressure() != MemoryPressure::kNone;
  return {.tables = group_.state().tables(),
          .now = now,
          .settled = applied_before(options_.sparse_for),
          .cold = pressed ? applied : applied_before(options_.inline_for),
          .inline_batch_bytes = options_.inline_batch_bytes,
          .scarce = scarce};
}

std::optional<LogIndex> Rewrites::applied_before(Duration age) const {
  const auto younger = std::ranges::partition_point(
      applied_, [&](const auto& sample) { return env_.now() - sample.first >= age; });
  return younger == applied_.begin() ? std::nullopt : std::optional(std::prev(younger)->second);
}

// Refills the token bucket of conversions. A block starts on any credit, and may overdraw it.
void Rewrites::add_credit() {
  constexpr int64_t kSavedMs = 2000;
  rate_ = metadata::conversion_rate(group_.state().tables());
  const auto rate = static_cast<int64_t>(rate_.value_or(0));
  const auto passed_ms = std::min<int64_t>(to_ms(env_.now() - credited_at_), kSavedMs);
  credited_at_ = env_.now();
  credit_bytes_ =
      rate_ ? std::min(credit_bytes_ + rate * passed_ms / 1000, rate * kSavedMs / 1000) : 0;
}

void Rewrites::end_tasks(NodeId node, std::span<const uint64_t> unfinished) {
  const auto found = running_.find(node);
  if (found == running_.end()) return;
  std::erase_if(found->second, [&](const PlannedRewrite& rewrite) {
    if (std::ranges::count(unfinished, rewrite.task.id) > 0) return false;
    planner_.ended(rewrite, group_.state().tables(), env_.now());
    return true;
  });
  if (found->second.empty()) running_.erase(found);
}

bool Rewrites::has_ready() const {
  return std::ranges::any_of(
      ready_, [this](const auto& tasks) { return !tasks.empty() && may_start(tasks.front()); });
}

bool Rewrites::may_start(const PlannedRewrite& rewrite) const {
  if (rewrite.reason == metadata::RewriteReason::kMarked) return !rate_ || credit_bytes_ > 0;
  return !rewrite.takes_last_space || std::ranges::none_of(running_, [](const auto& server) {
    return std::ranges::any_of(server.second, &PlannedRewrite::takes_last_space);
  });
}

bool Rewrites::has_time_for(NodeId node, const PlannedRewrite& rewrite) const {
  const auto found = running_.find(node);
  if (found == running_.end()) return true;
  size_t tasks = 0;
  uint64_t bytes = 0;
  for (const PlannedRewrite& other : found->second) {
    if (!other.task.recode != !rewrite.task.recode) continue;
    ++tasks;
    bytes += other.bytes;
  }
  return tasks < (rewrite.task.recode ? kRecodingsPerServer : 1) && bytes < kRecodedBytesPerServer;
}

// A server takes only its share of the ready tasks, so that few tasks still run side by side.
std::vector<metadata::RewriteTask> Rewrites::take(NodeId node,
                                                  std::span<const uint64_t> unfinished) {
  std::vector<metadata::RewriteTask> out;
  if (!in_term()) return out;
  end_tasks(node, unfinished);
  const placement::Node* server = group_.state().cluster_map().find(node);
  if (!is_live_chunk_server(server) || server->slow != placement::Slowness::kNone) return out;
  for (std::deque<PlannedRewrite>& tasks : ready_) {
    for (size_t share = 1 + tasks.size() / std::max<size_t>(1, servers_);
         share > 0 && !tasks.empty() && unfinished.size() + out.size() < limits::kRewritesMax &&
         may_start(tasks.front()) && has_time_for(node, tasks.front());
         --share, tasks.pop_front()) {
      PlannedRewrite& rewrite = running_[node].emplace_back(std::move(tasks.front()));
      rewrite.task.id = env_.random().next();
      if (rewrite.reason == metadata::RewriteReason::kMarked)
        credit_bytes_ -= static_cast<int64_t>(rewrite.bytes);
      out.push_back(rewrite.task);
    }
  }
  return out;
}

}  // namespace dogfs::nodes
