#pragma once
// The committed metadata log of a stopped cluster, read from the directory of a server that holds
// all of it.

#include <vector>

#include "core/base/error.h"
#include "sim/check/linearizability.h"
#include "tools/dogfs/local_cluster/local_cluster.h"

namespace dogfs::tool {

struct StagedLog {
  std::vector<sim::CommittedCommand> commands;  // each with its response
  uint64_t elections = 0;                       // elections whose winner committed an entry
};

// Reads the log up to `committed`. kNotFound: no server holds all of it, since snapshots took the
// place of the first entries; kCorrupt: an entry is not a command.
Result<StagedLog> read_committed(const LocalCluster& cluster, LogIndex committed);

}  // namespace dogfs::tool
