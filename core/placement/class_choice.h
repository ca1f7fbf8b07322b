#pragma once
// Joins the shards of one storage policy with the device class of another. Each of the two may fit
// its own class while their mixture does not, and a block of that mixture would never be whole.

#include "core/placement/cluster_map.h"
#include "core/placement/policy.h"

namespace dogfs::placement {

// The shards of `wanted` in the class of `other`, if that class has enough servers. Otherwise
// `other` if it survives as many losses as `wanted`, and else `wanted`: redundancy comes first.
Policy in_class_of(const ClusterMap& map, const Policy& wanted, const Policy& other);

}  // namespace dogfs::placement
