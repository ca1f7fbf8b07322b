#include "sim/check/storage/recoding_margin.h"

#include <algorithm>
#include <variant>

#include "core/namespace/store/recoded_generation.h"

namespace dogfs::sim {

void check_recoding_margin(const CommittedCommand& committed, const metadata::Tables& tables,
                           Violations& violations) {
  const auto* commit = std::get_if<metadata::CommitConversion>(&committed.command.operation);
  if (commit == nullptr || !committed.response || !metadata::recoded_in(commit->generation)) return;
  if (!std::holds_alternative<metadata::Done>(*committed.response)) return;  // only a step
  const auto row = tables.block(commit->block);
  if (!row || !row->append || row->append->former.empty()) return;
  const metadata::FormerRow& old = row->append->former.front();
  const auto stored = std::ranges::count_if(old.shards, [&](const metadata::ShardRow& shard) {
    return shard.durable && tables.map().find(shard.node)->state <= placement::NodeState::kSuspect;
  });
  const int64_t before = stored - row->append->policy_of(old.generation).data_shards();
  const int64_t after = std::ssize(commit->shards) - row->policy.data_shards();
  if (after >= std::min<int64_t>(before, row->policy.parity_shards())) return;
  violations.add({.oracle = Oracle::kDurability, .when = committed.when},
                 "block {} could lose {} more shards, and only {} after its recoding to {}",
                 commit->block, before, after, row->policy.text());
}

}  // namespace dogfs::sim
