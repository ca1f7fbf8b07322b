#pragma once
// Turns the writes of an operation on a JointView into the writes of each group. First the marks of
// shared directories and files are updated, so that each group holds the ancestors of its
// directories and the rows that its names lead to. Then each changed row goes to the groups that
// hold it.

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
