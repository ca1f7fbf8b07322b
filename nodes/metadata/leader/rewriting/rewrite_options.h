#pragma once
// The thresholds at which a leader starts compaction. The defaults are those of a real cluster; the
// simulator shortens them.

#include <chrono>
#include <cstdint>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace dogfs::nodes {

struct RewriteOptions {
  // Compaction of a partly dead block waits this long, since its other files may be deleted soon.
  Duration sparse_for = std::chrono::minutes(10);
  Duration inline_for = std::chrono::minutes(20);  // an inline file unchanged this long is cold
  uint64_t inline_batch_bytes = limits::kMiB;      // fewer cold inline bytes are not worth a block
};

}  // namespace dogfs::nodes
