#pragma once
// Placement for a sender that names the chunk servers which it cannot reach. Append blocks and
// conversions use it. Pure.

#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/namespace/store/tables.h"
#include "core/placement/placement.h"

namespace dogfs::metadata {

// kTooLarge: more than limits::kShardsMax.
Result<> check_avoided(const std::vector<NodeId>& avoid);

// At most `count` live servers, those that the sender reaches first: a primary is among the first.
std::vector<NodeId> reachable_first(const Tables& tables, placement::Choice choice,
                                    const std::vector<NodeId>& avoid);

}  // namespace dogfs::metadata
