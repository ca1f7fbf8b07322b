#pragma once
// Counts the costs of all everyday operations on one simulated cluster without faults. The result
// is a function of the shape.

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
  uint32_t scale = 1;                    // one of kDataScales
  std::optional<uint32_t> version = {};  // of the cluster; absent: the newest
};

// By the name of the operation. An operation that fails has its error.
using CountedCosts = std::map<std::string, Result<Costs>, std::less<>>;

// kCorrupt: the cluster could not be filled or split, or an oracle of Raft fired.
Result<CountedCosts> count_costs(const CostShape& shape);

}  // namespace dogfs::sim
