#pragma once
// Whether a mount with MountOptions::keep_for may open a file for reading without asking the
// cluster about that file (README.md). One thread; any number of calls at a time.

#include "nodes/mount/cluster_calls.h"

namespace dogfs::mount {

// Whether the open can be served from the cache. May list the directory to refresh its files'
// status.
Task<bool> may_reopen(MountParts& parts, ClusterCalls& calls, InodePointer inode);

}  // namespace dogfs::mount
