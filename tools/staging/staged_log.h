#pragma once
// What the metadata servers of a cluster that is down have committed, read from the directory of
// one that holds all of it.

#include <vector>

#include "core/base/error.h"
#include "sim/check/linearizability.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

struct StagedLog {
  std::vector<sim::CommittedCommand> commands;  // and what they were answered
  uint64_t elections = 0;                       // won, and of effect
};

// Up to `committed`. kNotFound: no server holds all of it, since snapshots took the place of the
// first entries; kCorrupt: an entry is no command.
Result<StagedLog> read_committed(const LocalCluster& cluster, LogIndex committed);

}  // namespace dogfs::tool
