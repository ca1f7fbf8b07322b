#pragma once
// Checks in the committed log that no two in-place writes use the same seed for an encrypted
// segment. Both would have the same key and the same nonces. Pure.

#include <cstdint>
#include <vector>

#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim::posix {

// Reports kSecrecy for each reused seed. Returns the number of seeds.
uint64_t check_segment_seeds(const std::vector<CommittedCommand>& commands, Violations& violations);

}  // namespace dogfs::sim::posix
