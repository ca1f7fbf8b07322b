#include "nodes/metadata/leader/found_conversions.h"

#include <algorithm>

#include "core/namespace/store/recoded_generation.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kOtherReportsWithin = waits::kDiskAnswer;
constexpr Duration kLateServersWithin = waits::kDeadAfter;

// Picks one copy of each shard. A move leaves the old copy behind, so the later placement wins.
std::vector<metadata::FoundShard> one_copy_per_shard(const metadata::Tables& tables,
                                                     std::vector<metadata::FoundShard> all) {
  std::ranges::sort(all, std::greater(), [](const metadata::FoundShard& shard) {
    return std::tuple(shard.placement, shard.index, shard.node);
  });
  std::vector<metadata::FoundShard> chosen;
  for (const metadata::FoundShard& shard : all) {
    const bool taken = std::ranges::any_of(chosen, [&](const metadata::FoundShard& other) {
      return other.index == shard.index || other.node == shard.node;
    });
    if (!taken && metadata::server_is_present(tables, shard.node)) chosen.push_back(shard);
  }
  return chosen;
}

}  // namespace

void FoundConversions::add(const metadata::FoundShard& shard, uint64_t block_length, Instant now) {
  Found& found = found_[{shard.block, shard.generation, block_length}];
  if (found.shards.empty()) found.since = now;
  found.shards.push_back(shard);
}

void FoundConversions::forget(NodeId node) {
  for (auto& [name, found] : found_)
    std::erase_if(found.shards, [&](const auto& shard) { return shard.node == node; });
}

std::vector<metadata::AdoptConversion> FoundConversions::due(const metadata::Tables& tables,
                                                             Instant now,
                                                             metadata::RowBudget& budget) {
  std::vector<metadata::AdoptConversion> out;
  auto at = next_ ? found_.lower_bound(*next_) : found_.begin();
  for (; at != found_.end() && budget.left(); budget.spend()) {
    const auto& [name, found] = *at;
    if (found.shards.empty() || !metadata::is_converted_since(tables, found.shards.front())) {
      at = found_.erase(at);
      continue;
    }
    ++at;
    if (now - found.since < kOtherReportsWithin) continue;
    metadata::AdoptConversion one{.length = name.length,
                                  .shards = one_copy_per_shard(tables, found.shards)};
    const placement::Policy policy = metadata::recoded_policy(name.generation)
                                         .value_or(tables.block(name.block)->unmarked_policy());
    if (one.shards.size() < policy.min_shards() && now - found.since < kLateServersWithin) continue;
    if (metadata::is_complete(tables, one)) out.push_back(std::move(one));
  }
  next_ = at != found_.end() ? std::optional(at->first) : std::nullopt;
  return out;
}

}  // namespace dogfs::nodes
