#pragma once
// Oracles that check a cluster's status reports against its disks. For each block that files use,
// they find the servers that really store its shards or logs, without the product's code for
// margins. A corrupt file counts as stored, since nobody knows of damage before reading it.
//
// A status request takes time. So the disks are scanned before and after it, and only problems
// found in both scans count. Pure.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/namespace/state_machine.h"
#include "sim/check/raft/durable_disk.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct StoredBlockShards {
  Generation generation;
  PlacementVersion placement;
  bool open = false;  // an append log that is not sealed
  bool log = false;
  uint32_t needed = 0;          // the number of shards needed to read the block
  std::vector<NodeId> holders;  // by shard; 0 if no disk has the shard or the metadata dropped it
  uint32_t spoiled = 0;         // the number of stored shards that a fault has corrupted
};
using StoredShards = std::map<BlockId, StoredBlockShards>;

StoredShards scan_stored_shards(const metadata::StateMachine& state,
                                const std::vector<const DurableDisk*>& disks);

// Returns the blocks whose placement did not change. A shard counts if it was stored `before` or
// `after`, unless its server was `away` the whole time.
StoredShards held_throughout(const StoredShards& before, const StoredShards& after,
                             const std::set<NodeId>& away);

// Checks a status report that no shard is missing. Reports kStatus if it is false.
void check_reported_redundancy(const StoredShards& holdings, Violations& violations);
// Checks a status report that the loss of any zone is survived. Reports kStatus if it is false.
void check_called_spread(const StoredShards& holdings, const placement::ClusterMap& map,
                         Violations& violations);
// Checks ok-to-stop's approval of these servers. Reports kStatus if stopping them is unsafe.
void check_may_stop(const StoredShards& holdings, const std::set<NodeId>& servers,
                    Violations& violations);
// Checks a drain's report that the server is empty. Reports kStatus if it is false.
void check_called_empty(const StoredShards& holdings, NodeId server, Violations& violations);
// Call after the deadline for urgent repairs. Reports kRepairBound for a block with no redundancy
// left while a `spare` server (live, with free space) has no shard of it.
void check_urgent_repaired(const StoredShards& holdings, const std::set<NodeId>& spare,
                           Violations& violations);

}  // namespace dogfs::sim
