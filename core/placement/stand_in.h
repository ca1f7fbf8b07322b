#pragma once
// Stand-in replicas: how a new block is stored while too few chunk servers answer for its
// erasure-coded storage policy. Pure and deterministic, like placement.h.

#include <cstdint>
#include <optional>
#include <span>

#include "core/base/ids.h"
#include "core/placement/cluster_map.h"
#include "core/placement/policy.h"

namespace dogfs::placement {

// The temporary replication for an erasure code: rep-(m+1) for rs-k-m. Both survive ceil(m/2)
// losses when a write is acknowledged, and m losses once all shards are written.
Policy stand_in_policy(const Policy& wanted);

// The chunk servers that must answer for a put. Temporary replicas lower the number only if the
// cluster is large enough to convert them later, and never below the k servers that reads need.
uint32_t servers_for_put(const ClusterMap& map, const Policy& wanted, bool with_stand_ins);

// The map on which to place temporary replicas; nothing if they are not needed, or not possible.
// Servers that `failed` the writer do not count as live, unless the others are too few.
std::optional<ClusterMap> map_for_stand_ins(const ClusterMap& map, const Policy& wanted,
                                            std::span<const NodeId> failed);

}  // namespace dogfs::placement
