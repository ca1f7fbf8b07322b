#pragma once
// The benchmark of repair: chunk servers are killed and their directories deleted, and the time is
// taken until every block has all its shards again: with no other load, and during gets at a fifth
// of the cluster's capacity, whose latency is compared with the latency before. As a baseline, a
// minimal store (null_system.h) moves as many bytes as the repair.

#include <cstdint>
#include <filesystem>

#include "core/base/error.h"
#include "core/base/limits.h"

namespace dogfs::tool {

class Output;

struct RepairBenchOptions {
  std::filesystem::path directory;          // empty: a temporary directory
  uint64_t bytes = 2 * limits::kGiB;        // total size of all files
  uint64_t file_bytes = 64 * limits::kMiB;  // size of each file
  uint32_t servers = 8;                     // chunk servers
  uint32_t lost = 1;                        // chunk servers lost at the same time
};

// Removes all its files and processes, even after a signal, like run_data_bench().
Result<void> run_repair_bench(Output& output, const RepairBenchOptions& options, int& signal);

}  // namespace dogfs::tool
