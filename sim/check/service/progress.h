#pragma once
// Checks `expect.operations_min` and `expect.write_gap_max`, for clients of every kind. They apply
// to simulated and real runs alike; README.md defines them. Pure.

#include <cstdint>
#include <span>
#include <string_view>

#include "sim/check/service/sample.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// The suffix of a write gap's message when idle clients, not the cluster, caused most of the gap.
constexpr std::string_view kFewChangesAsked = "; most of that time no client asked for one";

// Reports kLiveness if all clients together completed fewer than `least` operations.
void check_operations(std::span<const Sample> samples, uint64_t least, Violations& violations);

// Reports kLiveness for each gap over `longest` without a completed change: by all clients
// together, or by the clients of one kind while they were trying. Gaps count from the first
// operation until `load_ends`. Reports kSituation if no client attempted a change.
void check_write_gap(std::span<const Sample> samples, Instant load_ends, Duration longest,
                     Violations& violations);

}  // namespace dogfs::sim
