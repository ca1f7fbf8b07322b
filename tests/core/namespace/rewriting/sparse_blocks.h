#pragma once
// The blocks that a leader with ample free space would compact, the sparsest first. For tests that
// perform the compaction themselves.

#include <vector>

#include "core/namespace/state_machine.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

inline std::vector<BlockId> sparse_blocks(const StateMachine& machine) {
  std::vector<BlockId> out;
  for (const auto& [key, candidate] :
       machine.tables().local().rewrites().queue(RewriteReason::kSparse))
    if (key.live_percent < limits::kPackLivePercentMin) out.emplace_back(key.id);
  return out;
}

}  // namespace dogfs::metadata
