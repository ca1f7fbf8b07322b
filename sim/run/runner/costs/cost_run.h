#pragma once
// Counts the round trips, messages, log entries and rows that common operations cost on a simulated
// cluster without faults. Deterministic for a given CostShape.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/base/error.h"
#include "sim/run/runner/costs/cost_table.h"

namespace dogfs::sim {

struct CostShape {
  uint32_t groups = 1;
  uint32_t scale = 1;                    // multiplies the size of the data set; one of kDataScales
  std::optional<uint32_t> version = {};  // the cluster version; absent for the newest
};

// The costs of each operation by name, or the error if the operation failed.
using CountedCosts = std::map<std::string, Result<Costs>, std::less<>>;

// Returns kCorrupt if the cluster could not be filled or split, or a Raft oracle fired.
Result<CountedCosts> count_costs(const CostShape& shape);

}  // namespace dogfs::sim
