#pragma once
// Counts the work of single requests on one simulated cluster without faults: events, coroutine
// frames, allocations, and bytes that are copied or checksummed. The counts repeat exactly.

#include <vector>

#include "core/base/error.h"
#include "sim/run/runner/costs/cost_table.h"

namespace dogfs::sim {

// Returns a row for each request and each of kWorkingParts. Returns kCorrupt if a request failed,
// or its answer was wrong.
Result<std::vector<RequestRow>> count_request_work();

}  // namespace dogfs::sim
