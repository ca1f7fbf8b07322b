#pragma once
// The benchmark of the gateway: objects, ranges, listings and deletions through S3, in turns with
// another store if one is given, and whole objects also with the native client. Then conditional
// writes to one object, the cost of digests, and the memory of the gateway under many clients.

#include <array>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"

namespace dogfs::tool {

class Output;

// The parts of the benchmark. "large-get" runs only the gets of "large", on objects stored once.
inline constexpr std::array<std::string_view, 8> kGatewayParts = {
    "large", "large-get", "small", "range", "keys", "growth", "conditional", "crowd"};

struct GatewayBenchOptions {
  std::filesystem::path directory;  // empty: a temporary directory
  std::string peer;     // an S3 store to compare with, as "KEY:SECRET@HOST:PORT"; optional
  uint32_t rounds = 3;  // the median round is reported
  std::vector<std::string> parts;               // the benchmark parts to run; empty: all
  uint64_t keys = 100'000;                      // final size of the bucket in the part "growth"
  bool secure = false;                          // the cluster speaks TLS
  std::optional<uint64_t> lease_drift_percent;  // clock drift bound; absent: no leader leases
};

// Runs the benchmark. Removes its local files and processes, but leaves a bucket in the peer store.
Result<void> run_gateway_bench(Output& output, const GatewayBenchOptions& options, int& signal);

}  // namespace dogfs::tool
