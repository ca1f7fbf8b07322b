#pragma once
// The data benchmark: a local cluster of its own (3 metadata and 6 chunk servers, rs-4-2) and a
// minimal baseline store (null_system.h), measured alternately on the same disk. Timings on a
// shared machine say little: read the ratio, the CPU time and the syncs. Its parts (data_parts.h)
// can be run alone.

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/limits.h"

namespace dogfs::tool {

class Output;

struct DataBenchOptions {
  std::filesystem::path directory;      // empty: a temporary directory
  std::vector<std::string> parts;       // the benchmark parts to run; empty: all
  uint64_t bytes = limits::kGiB;        // total size of the large files of all clients
  std::vector<uint32_t> clients{1, 4};  // client counts for the large-file runs
  uint32_t rounds = 3;                  // rounds of large transfers, alternating the systems
  uint32_t gets = 1;                    // reads of the large files in each round
  double seconds = 3;                   // duration of each measurement of small operations
  bool secure = false;                  // the cluster speaks TLS
  std::optional<uint64_t> lease_drift_percent;  // clock drift bound; absent: no leader leases
};

// Reports a line for every measurement and summaries. Leaves nothing behind, also when SIGINT,
// SIGTERM or SIGHUP ends it: `signal` gets that signal, or 0. Must run before this process has any
// thread.
Result<void> run_data_bench(Output& output, const DataBenchOptions& options, int& signal);

}  // namespace dogfs::tool
