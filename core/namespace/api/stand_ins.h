#pragma once
// Whether a cluster allows stand-ins: temporary replicas, written while too few servers are up for
// erasure coding. The state machine and status reports share these functions, so they agree.

#include <cstdint>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/queries.h"
#include "core/placement/cluster_map.h"
#include "core/placement/stand_in.h"

namespace dogfs::metadata {

inline bool allows_stand_ins(const ClusterSettings& settings) {
  return settings.cluster_version >= kAgingVersion && !settings.refuses_stand_ins;
}

// How many chunk servers must answer for a put with the cluster's storage policy.
inline uint32_t servers_for_put(const placement::ClusterMap& map, const ClusterSettings& settings) {
  return placement::servers_for_put(map, settings.policy, allows_stand_ins(settings));
}

}  // namespace dogfs::metadata
