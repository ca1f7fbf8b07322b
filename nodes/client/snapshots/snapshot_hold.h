#pragma once
// A reader's hold on a tree snapshot: a lease in the root group, which the reader renews. Schedules
// and other automatic deleters pass over a held snapshot. The hold of a reader that died lapses
// after some minutes. One thread; the client outlives each call.

#include <functional>
#include <string>

#include "core/base/error.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "nodes/client/client.h"

namespace dogfs::nodes {

// Takes a hold, runs `work` while renewing it, releases it, and returns the result of `work`.
// `reader` tells an administrator who reads, as in "restore of /data". If the snapshot is gone, the
// error has ErrorReason::kNoSnapshot, and `work` does not run. If no hold can be written, as below
// cluster version 20, `work` runs without it. After a cancellation the hold lapses.
Task<Result<void>> while_holding_snapshot(Env& env, Client& client, metadata::SnapshotNumber number,
                                          std::string reader,
                                          std::function<Task<Result<void>>()> work);

}  // namespace dogfs::nodes
