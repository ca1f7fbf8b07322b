#include "nodes/metadata/leader/deletion.h"

#include <algorithm>
#include <chrono>

#include "core/base/limits.h"
#include "core/base/mutation.h"
#include "core/env/hold_up.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/adoption.h"

namespace dogfs::nodes {
namespace {
constexpr size_t kPage = 256;
constexpr Duration kShortGrace = 5s;  // of what was removed, when disks are full
// The cluster's clock says of an age up to so much more than is true.
constexpr Duration kClockError = 1min;

// With so much of a disk free what was removed has all of its grace, with so little next to none.
constexpr int64_t kPlentyPercent = 20;
constexpr int64_t kScarcePercent = 5;

Duration shortened(Duration grace, Duration least, int64_t free_percent) {
  if (free_percent >= kPlentyPercent || grace <= least) return grace;
  const int64_t above = std::max(free_percent, kScarcePercent) - kScarcePercent;
  return least + (grace - least) / (kPlentyPercent - kScarcePercent) * above;
}

// This cluster's first attempt to convert an imported block has the generation of the old
// cluster's, whose shards may be all that is left. They stay until the block is converted.
bool awaits_adoption(const metadata::Tables& tables, BlockId block, Generation generation) {
  return generation == metadata::kLogGeneration.next() &&
         metadata::is_converted_since(
             tables, {.block = block, .generation = generation, .placement = {}, .node = {}});
}

// No further conversion of the block begins until an abandoned conversion is deleted.
bool holds_up_conversion(const metadata::Tables& tables, BlockId block) {
  const auto row = tables.block(block);
  return row && row->has_log() && row->append->former.size() >= limits::kFormerGenerationsMax;
}

// A dead server confirms no deletion, and does not count as gone while the block needs it. So the
// block would wait for ever. A server that dies during its drain keeps that state. Should the
// server return, its report shows these shards as orphans. Mutant M365: the block waits.
bool cannot_wait_for(const metadata::StateMachine& state, BlockId block, NodeId node) {
  const placement::NodeState known = state.cluster_map().find(node)->state;
  return (known == placement::NodeState::kDead || known == placement::NodeState::kDraining) &&
         holds_up_conversion(state.tables(), block) && !state.tables().block(block)->is_garbage() &&
         !MUTANT("M365");
}

}  // namespace

Task<> Deletion::turn(Term) {
  co_await take_trees_apart();
  co_await move_old_versions();
  co_await order_what_is_due();
}

Task<> Deletion::take_trees_apart() {
  while (in_term() && group_.state().removal_pending()) {
    auto step = co_await group_.propose(metadata::RemoveStep{options_.step_entries});
    // A step that did nothing waits for other groups. The next look tries again.
    const auto* taken = step ? std::get_if<metadata::StepTaken>(&*step) : nullptr;
    if (taken == nullptr || taken->entries == 0) co_return;
  }
}

// For a while, so that garbage does not wait for the end of a long migration.
Task<> Deletion::move_old_versions() {
  const Instant end = env_.now() + 5s;
  while (in_term() && group_.state().old_versions_pending() && env_.now() < end) {
    if (!co_await group_.propose(metadata::MoveVersions{options_.step_entries})) co_return;
  }
}

// What one look finds.
struct Deletion::Found {
  std::map<metadata::FormerName, Instant> waiting;
  std::map<NodeId, std::vector<Order>> orders;
  std::map<NodeId, std::vector<metadata::DeletedShard>> lost;  // with their servers
  std::map<NodeId, proto::FreeingReport> freeing;
};

Task<> Deletion::order_what_is_due() {
  Found found;
  co_await find_garbage(found);
  co_await find_formers(found);
  first_seen_ = std::move(found.waiting);
  orders_ = std::move(found.orders);
  freeing_ = std::move(found.freeing);
  for (auto& [node, shards] : found.lost) {
    shards.resize(std::min(shards.size(), limits::kDeletionsPerHeartbeatMax));
    auto recorded = co_await group_.propose(metadata::AckDeleted{node, std::move(shards)});
    if (!recorded) env_.log().debug("shards of lost node {}: {}", node, recorded.error());
  }
}

Task<> Deletion::find_garbage(Found& found) {
  for (BlockId after;;) {
    const auto page = group_.state().garbage(after, kPage);
    if (page.empty()) break;
    after = page.back().block;
    metadata::OrderDeletion due;
    for (const auto& block : page) {
      if (block.ordered) {
        sort_out(block.block, block.shards, found);
      } else if (is_due({.name = {.block = block.block, .generation = {}},
                         .clock = block.clock,
                         .grace = grace_of(block),
                         .shards = block.shards},
                        found)) {
        due.blocks.push_back(block.block);
      }
    }
    co_await propose(std::move(due));
  }
}

Task<> Deletion::find_formers(Found& found) {
  for (BlockId after;;) {
    const auto page = group_.state().formers(after, kPage / (limits::kFormerGenerationsMax + 1));
    if (page.empty()) break;
    after = page.back().name.block;
    metadata::OrderDeletion due;
    for (const auto& former : page) {
      if (former.ordered) {
        sort_out(former.name.block, former.shards, found);
      } else if (!awaits_adoption(group_.state().tables(), former.name.block,
                                  former.name.generation) &&
                 is_due({.name = former.name,
                         .clock = former.clock,
                         .grace = grace_of(former.name),
                         .shards = former.shards},
                        found)) {
        due.former.push_back(former.name);
      }
    }
    co_await propose(std::move(due));
  }
}

// To chunk servers that are there, an order; of those that are gone, an end. No generation that is
// ordered deleted ever comes back, so whatever put its shards there, they go.
void Deletion::sort_out(BlockId block, const std::vector<metadata::GarbageShard>& shards,
                        Found& found) const {
  const bool named =
      group_.state().settings().cluster_version >= metadata::kGenerationsDeletedVersion;
  for (const auto& shard : shards) {
    if (is_gone(shard.node) || (named && cannot_wait_for(group_.state(), block, shard.node))) {
      found.lost[shard.node].push_back({.block = block,
                                        .index = shard.index,
                                        .generation = named ? shard.generation : Generation(0)});
    } else {
      found.orders[shard.node].push_back({block, shard.index, shard.generation, kAnyPlacement});
      found.freeing[shard.node].ordered_bytes += shard.bytes;
    }
  }
}

bool Deletion::is_due(const Waiting& waiting, Found& found) const {
  const auto seen = first_seen_.find(waiting.name);
  const Instant since = seen == first_seen_.end() ? known_since(waiting) : seen->second;
  found.waiting.emplace(waiting.name, since);
  const Duration left = waiting.grace - (env_.now() - since);
  if (left <= Duration(0)) return true;
  const auto seconds = static_cast<uint64_t>(std::chrono::ceil<std::chrono::seconds>(left).count());
  for (const auto& shard : waiting.shards)
    found.freeing[shard.node].add_waiting(shard.bytes, seconds);
  return false;
}

// What this leader has just seen others may have counted for a while.
Instant Deletion::known_since(const Waiting& waiting) const {
  const uint64_t clock = group_.state().trash_clock();
  const Duration counted =
      std::chrono::seconds(clock - std::min(clock, waiting.clock.value_or(clock)));
  return env_.now() - std::max(Duration(0), counted - kClockError);
}

Duration Deletion::grace_of(const metadata::GarbageBlock& block) const {
  if (block.waste == metadata::Waste::kUnread) return Duration(0);
  if (block.waste != metadata::Waste::kRemoved) return options_.grace;
  int64_t free = 100;
  for (const auto& shard : block.shards) free = std::min(free, free_percent(shard.node));
  return shortened(options_.grace, kShortGrace, free);
}

// Nobody has read an abandoned conversion. It gets no grace once it stands in the way of the next
// attempt, which may be what a log that lacks a replica waits for.
Duration Deletion::grace_of(const metadata::FormerName& name) const {
  return holds_up_conversion(group_.state().tables(), name.block) ? Duration(0) : options_.grace;
}

// Of servers that are not heard nothing is known, and nothing would be freed there now.
int64_t Deletion::free_percent(NodeId node) const {
  const placement::Node* known = group_.state().cluster_map().find(node);
  const bool heard = known != nullptr && (known->state == placement::NodeState::kLive ||
                                          known->state == placement::NodeState::kDraining);
  if (!heard || known->capacity_bytes < 100) return 100;
  const uint64_t percent = known->free_bytes() / (known->capacity_bytes / 100);
  return static_cast<int64_t>(std::min<uint64_t>(100, percent));
}

proto::FreeingReport Deletion::freeing(NodeId node) const {
  const auto found = freeing_.find(node);
  return found == freeing_.end() || !in_term() ? proto::FreeingReport() : found->second;
}

Task<> Deletion::propose(metadata::OrderDeletion due) {
  if (due.blocks.empty() && due.former.empty()) co_return;
  while (env_.buggify(kLeaderHeldUp)) co_await env_.sleep(kHoldUpStep);
  auto ordered = co_await group_.propose(std::move(due));
  if (!ordered) env_.log().debug("order deletion: {}", ordered.error());
}

bool Deletion::is_gone(NodeId node) const {
  const placement::Node* known = group_.state().cluster_map().find(node);
  return known == nullptr || known->state == placement::NodeState::kGone;
}

std::vector<Deletion::Order> Deletion::orders_for(NodeId node, size_t limit) const {
  const auto found = orders_.find(node);
  if (found == orders_.end() || !in_term()) return {};
  const auto& orders = found->second;
  return {orders.begin(), orders.begin() + static_cast<ptrdiff_t>(std::min(limit, orders.size()))};
}

}  // namespace dogfs::nodes
