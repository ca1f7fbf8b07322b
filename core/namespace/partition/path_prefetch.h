#pragma once
// Prefetch along deep paths. An operation that prunes or revives the folders of a key needs rows of
// each level, and the levels may belong to different groups. Without prefetching, each level would
// cost three rounds of locks, and each round runs the whole operation again. Pure.

#include <vector>

#include "core/namespace/partition/conflict.h"
#include "core/namespace/partition/joint_view.h"

namespace dogfs::metadata {

// If a long transaction lacks rows of a deep directory, adds locks for all deep directories that
// its operation has passed. Short transactions and the top levels of a path get no such locks,
// because a locked usage total stops all writers below its directory.
void prefetch_deep_levels(JointView& view, const std::vector<ReadSet>& read_sets,
                          std::vector<WantedLock>& wants);

}  // namespace dogfs::metadata
