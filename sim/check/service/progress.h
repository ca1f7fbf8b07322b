#pragma once
// `expect.operations_min` and `expect.write_gap_max`, for clients of every kind. They judge
// simulated and real runs alike; README.md defines them.
// Pure.

#include <cstdint>
#include <span>
#include <string_view>

#include "sim/check/service/sample.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// Ends the text of a gap that says more of the clients than of the cluster.
constexpr std::string_view kFewChangesAsked = "; most of that time no client asked for one";

// kLiveness if all clients together have done fewer operations.
void check_operations(std::span<const Sample> samples, uint64_t least, Violations& violations);

// kLiveness for each longer time without a change that was done: by all clients together, or by
// the clients of one kind while they were asking. It counts from the first operation until
// `load_ends`. kSituation if no client asked for a change.
void check_write_gap(std::span<const Sample> samples, Instant load_ends, Duration longest,
                     Violations& violations);

}  // namespace dogfs::sim
