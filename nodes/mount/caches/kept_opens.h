#pragma once
// Whether a mount with MountOptions::keep_for may open a file for reading without asking the
// cluster about that file (README.md). One thread; any number of calls at a time.

#include "nodes/mount/cluster_calls.h"

namespace dogfs::mount {

// May refresh the status of the file and of its siblings, by one listing.
Task<bool> may_reopen(MountParts& parts, ClusterCalls& calls, InodePointer inode);

}  // namespace dogfs::mount
