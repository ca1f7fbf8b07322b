#include "nodes/health/space_ledger.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/base/metrics.h"
#include "core/placement/reserve.h"
#include "nodes/client/client.h"

namespace dogfs::nodes {
namespace {

// Subtracts, but not below 0: groups report at different times, so a part may exceed its whole.
uint64_t bytes_beyond(uint64_t whole, uint64_t part) { return whole - std::min(whole, part); }

// Sums the disks of responsive servers only, since the others can neither store nor free bytes.
void add_disks_to_ledger(const placement::ClusterMap& map, SpaceLedger& ledger) {
  using placement::NodeState;
  for (const auto& [id, node] : map.nodes()) {
    if (node.kind != placement::NodeKind::kChunk) continue;
    if (node.state != NodeState::kLive && node.state != NodeState::kDraining) continue;
    ledger.capacity += node.capacity_bytes;
    ledger.used += node.capacity_bytes - node.free_bytes();
    ledger.reserve +=
        node.free_bytes() - placement::free_bytes_for(node, placement::SpaceUse::kNewData);
  }
}

}  // namespace

bool has_ledger(const ClusterStatus& status) {
  return status.counters.block_bytes == 0 || status.space.data_bytes > 0;
}

SpaceLedger space_ledger(const ClusterStatus& status) {
  const metadata::SpaceCounts& counts = status.space;
  SpaceLedger ledger;
  add_disks_to_ledger(status.map, ledger);
  ledger.versions = counts.version_bytes;
  ledger.trash = counts.trash_bytes;
  ledger.live = bytes_beyond(status.file_bytes, ledger.versions + ledger.trash + counts.part_bytes);
  ledger.uploads = counts.part_bytes + bytes_beyond(counts.upload_bytes, counts.allocated_bytes);
  ledger.snapshots = counts.snapshot_bytes;
  ledger.dead = counts.dead_bytes;
  ledger.saved = bytes_beyond(ledger.live + ledger.versions + ledger.trash + ledger.uploads +
                                  counts.removed_bytes + ledger.snapshots + ledger.dead,
                              counts.data_bytes);
  ledger.redundancy = bytes_beyond(counts.shard_bytes, counts.data_bytes);
  ledger.waiting = status.counters.garbage_bytes + counts.removed_bytes;
  uint64_t explained = 0;
  for (const LedgerLine& line : kLedgerLines) explained += line.deducted ? 0 : ledger.*line.bytes;
  explained -= ledger.saved;
  ledger.absent = bytes_beyond(explained, ledger.used);
  ledger.other = bytes_beyond(ledger.used, explained);
  return ledger;
}

nlohmann::json space_json(const SpaceLedger& ledger) {
  nlohmann::json out = {{"capacity_bytes", ledger.capacity},
                        {"used_bytes", ledger.used},
                        {"reserve_bytes", ledger.reserve}};
  for (const LedgerLine& line : kLedgerLines)
    out[fmt::format("{}_bytes", line.kind)] = ledger.*line.bytes;
  return out;
}

void describe_space(const SpaceLedger& ledger, Metrics& metrics) {
  for (const LedgerLine& line : kLedgerLines)
    metrics.add(line.deducted ? "dogfs_space_deducted_bytes" : "dogfs_space_bytes",
                line.deducted ? "Bytes that dogfs_space_bytes counts, and the disks do not hold."
                              : "Used space of the disks, as in dogfs df.",
                ledger.*line.bytes, metric_label("kind", line.kind));
  metrics.add("dogfs_space_reserve_bytes", "Free space that is kept for repair and rewriting.",
              ledger.reserve);
  metrics.add("dogfs_space_available_bytes", "Free space that new data may take.",
              ledger.capacity - ledger.used - ledger.reserve);
}

}  // namespace dogfs::nodes
