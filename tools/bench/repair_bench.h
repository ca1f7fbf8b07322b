#pragma once
// The benchmark of repair: chunk servers are killed and their directories deleted, and the time is
// taken until every block has all its shards again: with no other load, and beside gets at a fifth
// of what the cluster can do, whose latency is compared with that of before. Beside it the null
// system moves the bytes that a repair has to.

#include <cstdint>
#include <filesystem>

#include "core/base/error.h"
#include "core/base/limits.h"

namespace dogfs::tool {

class Output;

struct RepairBenchOptions {
  std::filesystem::path directory;          // empty: a temporary one
  uint64_t bytes = 2 * limits::kGiB;        // of all files
  uint64_t file_bytes = 64 * limits::kMiB;  // of each
  uint32_t servers = 8;                     // chunk servers
  uint32_t lost = 1;                        // of them, at once
};

// Leaves nothing behind, as run_data_bench.
Result<void> run_repair_bench(Output& output, const RepairBenchOptions& options, int& signal);

}  // namespace dogfs::tool
