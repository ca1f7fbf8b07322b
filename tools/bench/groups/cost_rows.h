#pragma once
// The cases (table rows) of the CPU cost benchmark: common operations through the gateway, the
// client library and the `dogfs` program. Each row makes its own data, so it can run alone, and
// checks its answers. All calls block.

#include <cstdint>
#include <filesystem>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

class GroupedCluster;
class HeldSignals;
class S3Stores;

struct CostFixture {
  GroupedCluster& cluster;
  S3Stores& stores;
  HeldSignals& signals;
  std::filesystem::path directory;     // for local files
  uint32_t files = 0;                  // files in a `put -r`
  double seconds = 0;                  // duration of a round that has no fixed operation count
  uint32_t round = 0;                  // no two rounds on a cluster have the same number
  std::set<std::string> buckets = {};  // paths of the buckets created so far
  uint64_t files_to_remain = 0;        // the cluster's file count once the removed tree is gone
};

struct CostCase {
  std::string_view name;
  std::string_view unit;                   // what counts as one operation, for the report
  Result<void> (*prepare)(CostFixture&);   // before each round; not measured
  Result<uint64_t> (*work)(CostFixture&);  // returns the number of operations
  bool once = false;                       // a single round, and none to warm up
};

inline constexpr std::string_view kIdleRow = "idle";

// All cost rows, in the order in which they must run: the first needs a new cluster, and the last
// turns on the trash.
std::span<const CostCase> cost_rows();
// The names of all cost rows, including kIdleRow.
std::vector<std::string> cost_row_names();

}  // namespace dogfs::tool
