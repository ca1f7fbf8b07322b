#pragma once
// The benchmark of whole directories: many small files, and a tree of large ones, each put and got
// by one command to a local cluster of its own (3 metadata and 6 chunk servers, rs-4-2), compared
// with `cp -r` and commands for single files. The real programs are run, so their start is measured
// too. Fetched files are compared with their sources.

#include <cstdint>
#include <filesystem>

#include "core/base/error.h"
#include "core/base/limits.h"

namespace dogfs::tool {

class Output;

struct TreesBenchOptions {
  std::filesystem::path directory;          // empty: a temporary directory
  uint32_t files = 10'000;                  // number of small files
  uint64_t file_bytes = 4 * limits::kKiB;   // size of each small file
  uint64_t large_bytes = 2 * limits::kGiB;  // total size of the tree of large files
  uint32_t single = 100;                    // how many files to transfer with one command per file
  uint32_t rounds = 1;
};

// Runs the benchmark, prints each measurement, and removes its files and processes.
Result<void> run_trees_bench(Output& output, const TreesBenchOptions& options, int& signal);

}  // namespace dogfs::tool
