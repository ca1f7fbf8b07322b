#pragma once
// SnapshotAdvice: tells the planner of compaction how tree snapshots bear on a block. The advice
// saves work and space; no file's safety depends on it.

#include <cstdint>
#include <functional>

#include "core/base/ids.h"

namespace dogfs::nodes {

enum class SnapshotAdvice : uint8_t {
  kMove,
  kWaitForCount,    // the bytes that look dead may belong to a snapshot
  kStaysForExport,  // a move frees the block only when an export's snapshot is deleted
};

// `since` is the log entry at which the block became a candidate.
using SnapshotAdvisor = std::function<SnapshotAdvice(BlockId block, LogIndex since)>;

}  // namespace dogfs::nodes
