#include "nodes/metadata/requests/absent_replica.h"

#include "core/namespace/api/cluster_version.h"

namespace dogfs::nodes {

std::optional<metadata::JudgeShards> verdict_on_absent_replica(
    const metadata::Tables& tables, const metadata::Operation& operation) {
  const auto* fix = std::get_if<metadata::FixAppend>(&operation);
  if (fix == nullptr || fix->length == 0 || fix->holders.size() != 1 || fix->holders[0] > 1)
    return std::nullopt;
  const uint32_t version = tables.settings().settings.cluster_version;
  if (version < metadata::kLogVerdictsVersion || version >= metadata::kFixedProtectionVersion ||
      !tables.local().slots().contains(slot_of(fix->block)))
    return std::nullopt;
  const auto log = tables.block(fix->block);
  if (!log || log->state != metadata::BlockState::kSealing || !log->append ||
      log->append->epoch != fix->epoch || log->shards.size() != 2)
    return std::nullopt;
  const uint32_t absent = 1 - fix->holders[0];
  // Beside a damaged holder, FixAppend would make both replicas durable.
  if (log->shards[fix->holders[0]].lost || !log->shards[absent].node) return std::nullopt;
  return metadata::JudgeShards{
      .node = log->shards[absent].node,
      .shards = {{.block = fix->block, .index = absent, .generation = log->generation}}};
}

void name_both_replicas(metadata::FixAppend& fix) { fix.holders = {0, 1}; }

}  // namespace dogfs::nodes
