#pragma once
// Finds orphans: shard files that the metadata do not place on their server. Once faults have
// ended, servers must report them, and the cluster must delete them after a grace period. Pure.

#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/chunk/shard_file.h"
#include "core/namespace/state_machine.h"
#include "sim/check/raft/durable_disk.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct Orphan {
  std::string server;
  chunk::ShardName name;
  bool has_row = false;  // the block exists, but with another server or generation
};

// Returns the orphans on `disks`. Skips shards of unknown blocks from before an import or a forced
// recovery, which the cluster keeps on purpose so that they can be rescued.
std::vector<Orphan> find_orphans(const metadata::StateMachine& state,
                                 const std::vector<const DurableDisk*>& disks);

// Reports kSpace for each orphan. Faults ended `fault_free_for` ago, which is enough to delete them
// all.
void check_orphans_deleted(const std::vector<Orphan>& orphans, Duration fault_free_for,
                           Violations& violations);

}  // namespace dogfs::sim
