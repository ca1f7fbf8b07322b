#pragma once
// The benchmark of tree snapshots: the CPU time of puts in a cluster with many snapshots, against
// a cluster without any. The two take turns. Then the snapshots are deleted, and the benchmark
// waits until their rows and blocks are released.

#include <cstdint>
#include <filesystem>

#include "core/base/error.h"

namespace dogfs::tool {

class Output;

struct SnapshotsBenchOptions {
  std::filesystem::path directory;  // empty: a temporary directory
  uint32_t snapshots = 100;         // before the first round; each round adds a snapshot
  uint32_t rounds = 8;
  uint64_t puts = 1000;  // puts of each kind, per round and cluster
};

// Removes all its files and processes, even after a signal, like run_data_bench().
Result<void> run_snapshots_bench(Output& output, const SnapshotsBenchOptions& options, int& signal);

}  // namespace dogfs::tool
