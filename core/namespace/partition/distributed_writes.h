#pragma once
// Splits the writes of a cross-group transaction by metadata group. First it updates the marks that
// say which groups hold copies of a directory or file, so that each group has the ancestors of its
// directories and the targets of its names. Then each changed row goes to the groups that hold it.

#include <vector>

#include "core/namespace/partition/joint_view.h"

namespace dogfs::metadata {

struct DistributedWrites {
  std::vector<RowWrite> own;
  std::vector<CommittedWrites> others;
};

// Throws a Conflict if an exclusive lock is missing at a participant, or if another transaction's
// lock in the coordinator's group conflicts.
DistributedWrites distribute_writes(JointView& view);

}  // namespace dogfs::metadata
