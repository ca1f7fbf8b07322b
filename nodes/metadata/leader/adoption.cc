#include "nodes/metadata/leader/adoption.h"

#include <algorithm>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/adoption.h"
#include "core/proto/cluster_messages.h"
#include "nodes/metadata/leader/shard_reports.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kCandidatesMax = 100'000;  // the most adoptable shards remembered per server

}  // namespace

bool Adoption::is_needed() const {
  const auto& settings = current().state().settings();
  return settings.incarnation > Incarnation(1) &&
         settings.cluster_version >= metadata::kPlacementsVersion &&
         !current().tables().settings().importing;
}

Task<> Adoption::begin_term() {
  // Only a cluster that was imported or recovered has shards to adopt.
  while (in_term() && !is_needed()) co_await env_.sleep(4 * pause());
  if (!in_term()) co_return;
  for (const auto& [id, node] : current().state().cluster_map().nodes())
    reports_.request_report(id);
}

Task<> Adoption::turn(Term) {
  // Servers are only added during the wait, so the iterator stays valid.
  for (const auto& server : candidates_) {
    if (!server.second.empty()) co_await rest();
    co_await adopt_from(server.first);
  }
  co_await adopt_conversions();
}

void Adoption::reported(const proto::ShardReportRequest& page) {
  if (!in_term() || !is_needed()) return;
  const NodeId node = page.node;
  auto& waiting = candidates_[node];
  if (!page.after) {  // a new report replaces the previous report
    waiting.clear();
    conversions_.forget(node);
  }
  const metadata::Tables& tables = current().tables();
  for (const auto& shard : page.shards) {
    const metadata::FoundShard found{.block = shard.block,
                                     .index = shard.shard,
                                     .generation = shard.generation,
                                     .placement = shard.placement_version,
                                     .node = node,
                                     .checksum = shard.checksum};
    if (metadata::is_converted_since(tables, found))
      conversions_.add(found, shard.block_length, env_.now());
    if (!metadata::is_ahead_of_row(tables, found)) continue;
    // The metadata mark this very shard file as damaged. Only a full read of it can clear that.
    if (tables.block(found.block)->shards[found.index].node == node) continue;
    if (waiting.size() < kCandidatesMax)
      waiting.push_back(found);
    else
      overflowed_.insert(node);
  }
}

// Checks a bounded number of candidates in rotation, so that each round is short.
Task<> Adoption::adopt_from(NodeId node) {
  auto& waiting = candidates_[node];
  const metadata::Tables& tables = current().tables();
  const auto budget = group_.budget();
  metadata::AdoptShards due;
  for (size_t left = std::min(waiting.size(), limits::kVerdictsPerEntry); left > 0 && budget.left();
       --left) {
    const metadata::FoundShard shard = waiting.front();
    waiting.pop_front();
    if (metadata::row_after_adoption(tables, shard))
      due.shards.push_back(shard);
    else if (metadata::is_ahead_of_row(tables, shard))
      waiting.push_back(shard);
  }
  if (waiting.size() < kCandidatesMax / 2 && overflowed_.erase(node) > 0)
    reports_.request_report(node);
  if (due.shards.empty()) co_return;
  const size_t count = due.shards.size();
  if (co_await current().propose(std::move(due)))
    env_.log().info("{} moved shards were adopted on node {}", count, node);
  else
    reports_.request_report(node);
}

// A proposal that fails is made again at the next turn.
Task<> Adoption::adopt_conversions() {
  if (current().state().settings().cluster_version < metadata::kAdoptedConversionsVersion)
    co_return;
  auto budget = group_.budget();
  for (auto& found : conversions_.due(current().tables(), env_.now(), budget)) {
    const BlockId block = found.shards.front().block;
    if (!co_await current().propose(std::move(found))) co_return;
    env_.log().info("block {} was converted since its row was written: its shards are adopted",
                    block);
  }
}

}  // namespace dogfs::nodes
