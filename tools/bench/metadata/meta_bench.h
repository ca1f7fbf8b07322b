#pragma once
// The benchmark of metadata: a local cluster of its own (3 metadata servers, one chunk server to
// make it a cluster), closed loops of concurrent operations, and a plain unreplicated log as a
// baseline; with `against`, another store is measured alternately. Timings on a shared machine say
// little: read the ratios, the CPU time and the syncs for each operation.

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

class Output;

struct MetaBenchOptions {
  std::filesystem::path directory;  // empty: a temporary directory
  std::string against;              // the system to compare with: "etcd", or empty for none
  double seconds = 2;               // duration of each measurement, after a warm-up half as long
  uint32_t rounds = 1;
  std::vector<uint32_t> in_flight{1, 8, 64, 256, 1024};
  std::vector<std::string> operations{"renew", "create", "stat", "list", "rename"};
  std::optional<uint64_t> lease_drift_percent;  // clock drift bound; absent: no leader leases
};

// Reports a line for every measurement, and with `against` a summary of ratios. Leaves nothing
// behind, also when SIGINT, SIGTERM or SIGHUP ends it: `signal` gets that signal, or 0. Must run
// before this process has any thread.
Result<void> run_meta_bench(Output& output, const MetaBenchOptions& options, int& signal);

}  // namespace dogfs::tool
