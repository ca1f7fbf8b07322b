#pragma once
// The thresholds at which a leader starts compaction. The defaults are those of a real cluster; the
// simulator shortens them.

#include <chrono>
#include <cstdint>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace dogfs::nodes {

struct RewriteOptions {
  // A block with dead bytes waits so long, because its other files may go soon, too.
  Duration sparse_for = std::chrono::minutes(10);
  Duration inline_for = std::chrono::minutes(20);  // an inline file unchanged this long is cold
  uint64_t inline_batch_bytes = limits::kMiB;      // fewer cold bytes stay in memory
};

}  // namespace dogfs::nodes
