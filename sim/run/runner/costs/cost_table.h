#pragma once
// Reads and writes tables of operation costs, such as the upper limits in ceilings.txt. A line has
// an operation, a number of metadata groups, and after a "|" five costs for each data size. Pure.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"

namespace dogfs::sim {

// The columns of the cost table. README.md defines each cost.
inline constexpr std::array<std::string_view, 5> kCostNames = {"trips", "messages", "entries",
                                                               "transactions", "rows"};
// The costs of one operation, in the order of kCostNames.
using Costs = std::array<double, kCostNames.size()>;

// The table has a set of columns for each of these multiples of the base data set.
inline constexpr std::array<uint32_t, 2> kDataScales = {1, 100};

struct CostRow {
  std::string operation;
  uint32_t groups = 0;
  std::array<Costs, kDataScales.size()> costs = {};
};
using CostTable = std::vector<CostRow>;

// Returns kInvalid for the first line that is not a row, a comment or empty.
Result<CostTable> parse_cost_table(std::string_view text);
std::string cost_line(const CostRow& row);
// Returns the highest allowed costs of each operation, from ceilings.txt.
CostTable cost_ceilings();

// Column names. Those below are for request_ceilings.txt, which limits the work of one request.
using CostNames = std::array<std::string_view, kCostNames.size()>;
inline constexpr CostNames kWorkNames = {"events", "frames", "allocations", "copied",
                                         "checksummed"};
inline constexpr std::array<std::string_view, 3> kWorkingParts = {"client", "metadata", "chunk"};

struct RequestRow {
  std::string request;
  std::string part;  // one of kWorkingParts
  Costs work = {};   // in the order of kWorkNames
};
std::string request_line(const RequestRow& row);
std::vector<RequestRow> request_ceilings();

// Returns text like "entries 6 > 0" for each count above its ceiling.
std::vector<std::string> counts_above_ceilings(const Costs& counts, const Costs& ceilings,
                                               const CostNames& names = kCostNames);

}  // namespace dogfs::sim
