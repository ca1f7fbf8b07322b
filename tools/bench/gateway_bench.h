#pragma once
// The benchmark of the gateway: large and small objects through S3, in turns with the native
// client, and with another store if one is given. Then conditional writes to one object, the cost
// of digests, and the memory of the gateway under a crowd.

#include <filesystem>
#include <string>

#include "core/base/error.h"

namespace dogfs::tool {

class Output;

struct GatewayBenchOptions {
  std::filesystem::path directory;  // empty: a temporary one
  std::string peer;                 // "KEY:SECRET@HOST:PORT"; empty: none
  uint32_t rounds = 3;              // the median counts
};

// Leaves nothing behind here, as run_data_bench; the peer keeps a bucket.
Result<void> run_gateway_bench(Output& output, const GatewayBenchOptions& options, int& signal);

}  // namespace dogfs::tool
