#pragma once
// The oracle against a segment's seed that serves two writes in place. Both would have one key and
// the same nonces. It reads the committed log. Pure.

#include <cstdint>
#include <vector>

#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim::posix {

// kSecrecy for each seed that comes again. Gives the number of seeds.
uint64_t check_segment_seeds(const std::vector<CommittedCommand>& commands, Violations& violations);

}  // namespace dogfs::sim::posix
