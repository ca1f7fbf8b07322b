#pragma once
// The oracle on orphans: shard files that no row names on their server. Once faults have ended, a
// shard report names them, and the cluster deletes them after their grace. Pure.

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
  bool has_row = false;  // its block has a row, which names another server or generation
};

// Leaves out the shards of blocks without a row from an earlier incarnation. The cluster keeps
// those on purpose, for a rescue after an import or a recovery.
std::vector<Orphan> find_orphans(const metadata::StateMachine& state,
                                 const std::vector<const DurableDisk*>& disks);

// Reports kSpace for each orphan. Faults ended `fault_free_for` ago, which is enough to delete them
// all.
void check_orphans_deleted(const std::vector<Orphan>& orphans, Duration fault_free_for,
                           Violations& violations);

}  // namespace dogfs::sim
