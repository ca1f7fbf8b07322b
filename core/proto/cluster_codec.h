#pragma once
// Checks and bounds for the contents of the messages in cluster_messages.h: bytes may come from
// anybody.

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "core/placement/cluster_map.h"
#include "core/proto/reports.h"

namespace dogfs::proto {

// kInvalid for a node that validate_node() refuses.
Result<> validate(const placement::MapChanges& changes);
// False for a kind of task that this build does not know.
bool is_valid(const metadata::AppendTask& task);
// False without a shard, or with more than a block has.
bool is_valid(const metadata::RepairTask& task);

// kInvalid for a kind that does not exist, a server without a disk or one with too many.
Result<metadata::RegisterNode> operation_of(const RegisterRequest& request);

// At most as many as one entry records.
std::vector<metadata::ShardVerdict> shard_verdicts(const HeartbeatRequest& request);
std::vector<metadata::DeletedShard> deleted_shards(const HeartbeatRequest& request);
// At most as many as a server has.
std::vector<DiskReport> disk_reports(const HeartbeatRequest& request);

// As heartbeats say the time. The difference of two, as an int32_t, holds across the wrap.
inline uint32_t wall_seconds(WallTime time) {
  return static_cast<uint32_t>(time.nanoseconds / 1'000'000'000);
}

// A latency as messages have it, where 0 means that it is not known; and back.
uint32_t microseconds_of(std::optional<Duration> latency);
std::optional<Duration> latency_of(uint32_t microseconds);

// Capacity and use of all disks of a sender that take shards.
struct DiskTotals {
  uint64_t capacity_bytes = 0;
  uint64_t used_bytes = 0;
};
DiskTotals disk_totals(const HeartbeatRequest& request);

}  // namespace dogfs::proto
