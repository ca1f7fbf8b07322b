#pragma once
// `dogfs bench security`: what TLS, capabilities and encryption at rest cost. An unsecured (open)
// and a secure local cluster are measured alternately in one run, so that each figure is a ratio to
// the open cluster's.

#include <cstdint>
#include <filesystem>
#include <optional>

#include "core/base/error.h"
#include "core/base/limits.h"

namespace dogfs::tool {

class Output;

struct SecurityBenchOptions {
  std::filesystem::path directory;      // empty: a temporary directory
  uint64_t bytes = 256 * limits::kMiB;  // size of a large file
  uint32_t rounds = 3;
  double seconds = 2;                           // duration of each measurement of small files
  uint32_t commands = 20;                       // short commands in each round
  std::optional<uint64_t> lease_drift_percent;  // clock drift bound; absent: no leader leases
};

Result<void> run_security_bench(Output& output, const SecurityBenchOptions& options, int& signal);

}  // namespace dogfs::tool
