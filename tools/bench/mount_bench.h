#pragma once
// `dogfs bench mount`: ordinary programs on a mount of a local cluster (3 metadata and 6 chunk
// servers, rs-4-2). Trees are compared with another directory and a NullMount, large files with the
// native client, and small writes into a large file with those into a small file. It needs
// /dev/fuse.

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/limits.h"

namespace dogfs::tool {

class Output;

struct MountBenchOptions {
  std::filesystem::path directory;         // empty: a temporary directory
  std::filesystem::path peer;              // a directory of another file system; empty: a local one
  std::filesystem::path repository = ".";  // a git repository, whose HEAD is the test tree
  std::vector<std::string> parts = {"tree", "sequential", "random"};
  uint64_t sequential_bytes = limits::kGiB;
  uint64_t small_bytes = 100 * limits::kMiB;
  uint64_t large_bytes = 10 * limits::kGiB;
  uint32_t seconds = 10;  // duration of random writes, for each file in each round
  uint32_t rounds = 3;
};

// Runs the benchmark, prints each measurement, and removes its files and processes.
Result<void> run_mount_bench(Output& output, const MountBenchOptions& options, int& signal);

}  // namespace dogfs::tool
