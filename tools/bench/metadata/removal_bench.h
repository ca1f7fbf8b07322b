#pragma once
// The benchmark of a mass removal: the rate of puts before and during `rm -r` of many blocks, and
// the elections meanwhile. Most blocks exist only as metadata (hollow_file.h), so that little disk
// is needed. The blocks that are deleted first have real shards.

#include <cstdint>
#include <filesystem>

#include "core/base/error.h"

namespace dogfs::tool {

class Output;

struct RemovalBenchOptions {
  std::filesystem::path directory;  // empty: a temporary directory
  uint64_t blocks = 1'000'000;
  uint64_t real_blocks = 10'000;  // how many of `blocks` have real shards
  uint32_t samples = 15;          // samples during the removal; 0: until the last block is gone
  double seconds = 2;             // duration of one sample; a pause of four times as long follows
};

// Removes all its files and processes, even after a signal, like run_data_bench().
Result<void> run_removal_bench(Output& output, const RemovalBenchOptions& options, int& signal);

}  // namespace dogfs::tool
