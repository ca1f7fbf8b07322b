#include "nodes/metadata/leader/orphans.h"

#include <algorithm>
#include <utility>

#include "core/env/hold_up.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/repair.h"

namespace dogfs::nodes {
namespace {

// A suspected orphan is kept this long, for readers that were just given its location.
constexpr Duration kGrace = 30s;
// The most suspected orphans per server. The rest are dropped, and the next report names them.
constexpr size_t kRememberedMax = 100'000;

}  // namespace

Task<> Orphans::turn(Term) {
  drop_orders_of_other_groups();
  // Servers are only added during the wait, so the iterator stays valid.
  for (const auto& server : suspected_) co_await order(server.first);
}

// After a split, the confirmation of such an order goes to the block's new group. So the order
// would be repeated for ever, and each confirmation would cancel that group's own order for the
// shard.
void Orphans::drop_orders_of_other_groups() {
  const metadata::SlotRange slots = current().tables().local().slots();
  if (std::exchange(slots_of_orders_, slots) == slots) return;
  for (auto& [node, orders] : ordered_)
    std::erase_if(orders,
                  [&](const auto& order) { return !slots.contains(slot_of(order.first.block)); });
}

void Orphans::suspect(NodeId node, metadata::StrayShard shard) {
  auto& known = suspected_[node];
  const Name name{shard.block, shard.index, shard.generation};
  if (known.size() < kRememberedMax && !ordered_[node].contains(name))
    known.add(name, env_.now() + kGrace);
}

Task<> Orphans::order(NodeId node) {
  if (current().state().settings().cluster_version < metadata::kPlacementsVersion) co_return;
  metadata::OrderStrays due{.node = node, .shards = {}};
  auto& suspected = suspected_[node];
  while (due.shards.size() < limits::kDeletionsPerEntry) {
    const auto name = suspected.take_due(env_.now());
    if (!name) break;
    if (!current().tables().local().slots().contains(slot_of(name->block))) continue;
    due.shards.push_back(
        {.block = name->block, .index = name->index, .generation = name->generation, .until = {}});
  }
  if (due.shards.empty()) co_return;
  while (env_.buggify(kLeaderHeldUp)) co_await env_.sleep(kHoldUpStep);
  const auto ordered = co_await current().propose(due);
  // The block may become readable again, and no report would name the copy soon.
  for (const metadata::StrayShard& shard : due.shards)
    if (in_term() && metadata::is_needed_copy(current().tables(), shard)) suspect(node, shard);
  const auto* orphans = ordered ? std::get_if<metadata::StraysOrdered>(&*ordered) : nullptr;
  if (orphans == nullptr) co_return;  // the next shard report names the suspects again
  for (const auto& shard : orphans->shards)
    ordered_[node][{shard.block, shard.index, shard.generation}] = shard.until;
}

std::vector<metadata::StrayShard> Orphans::orders_for(NodeId node, size_t limit) const {
  std::vector<metadata::StrayShard> out;
  const auto found = ordered_.find(node);
  if (found == ordered_.end() || !in_term()) return out;
  for (const auto& [name, until] : found->second) {
    if (out.size() >= limit) break;
    out.push_back(
        {.block = name.block, .index = name.index, .generation = name.generation, .until = until});
  }
  return out;
}

bool Orphans::has_orders() const {
  return std::ranges::any_of(ordered_, [](const auto& server) { return !server.second.empty(); });
}

void Orphans::deleted(NodeId node, const std::vector<metadata::DeletedShard>& shards) {
  const auto found = ordered_.find(node);
  if (found == ordered_.end()) return;
  for (const auto& shard : shards)
    found->second.erase({shard.block, shard.index, shard.generation});
}

}  // namespace dogfs::nodes
