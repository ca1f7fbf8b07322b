#pragma once
// `dogfs bench tls`: the CPU time that TLS adds to a large get, in passes of AES-GCM over the same
// bytes. An open cluster, a secure cluster and the plain programs of plain_exchange.h take turns.

#include <cstdint>
#include <filesystem>

#include "core/base/error.h"
#include "core/base/limits.h"

namespace dogfs::tool {

class Output;

struct TlsBenchOptions {
  std::filesystem::path directory;      // empty: a temporary directory
  uint64_t bytes = 128 * limits::kMiB;  // size of the file that is fetched
  uint32_t rounds = 9;
};

Result<void> run_tls_bench(Output& output, const TlsBenchOptions& options, int& signal);

}  // namespace dogfs::tool
