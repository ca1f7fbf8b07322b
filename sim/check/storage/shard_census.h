#pragma once
// ShardCensus: scans the disks. Every shard that the metadata call durable must be intact and
// synced on its server's disk, at any time, whichever servers are up. Reads through the cluster
// cannot check this, since any k shards of a block satisfy them.
//
// Only two cases are exempt: a file whose own bytes a fault corrupted, and a shard of a node whose
// whole disk was lost. Any other missing, unsynced, stale or wrong shard is a violation.
//
// A shard file that no row names is a violation if its block was never allocated, if its row does
// not name that server, or if it was recorded as durable and its deletion was confirmed. Shards of
// uncommitted blocks, and shards that arrived after their block was deleted, are only counted: a
// run ends before the grace period of such orphans does. orphans.h checks their deletion.
//
// Pure. The state must include every log entry that any server has applied.

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/chunk/shard_file.h"
#include "core/namespace/state_machine.h"
#include "core/namespace/store/schema.h"
#include "sim/check/linearizability.h"
#include "sim/check/raft/durable_disk.h"
#include "sim/check/raft/durable_log.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

struct CensusCounts {
  uint64_t shards = 0;   // shards found intact
  uint64_t stripes = 0;  // stripes whose intact cells were verified to form one code word
  uint64_t excused = 0;  // shards that a fault damaged, or that are recorded as lost
  uint64_t orphans = 0;
  uint64_t logs = 0;                     // append logs found intact
  uint64_t verdicts = 0;                 // reports of lost shards that were checked
  uint64_t shards_with_split_cells = 0;  // intact shards with a cell of several checksum units
};

// A shard that the metadata call durable on this disk, of a block that is in use.
struct HeldShard {
  chunk::ShardName name;
  const DurableDisk* disk = nullptr;
};

class ShardCensus {
 public:
  using Disks = std::vector<const DurableDisk*>;

  // All arguments must outlive this object.
  ShardCensus(const metadata::StateMachine& state, const Disks& disks, CensusCounts& counts,
              Violations& violations);

  // Checks every sealed block. Reports kDurability for a missing or corrupt shard, and for a block
  // whose intact shards do not form one code word.
  void check_blocks();
  // Checks an extent like check_blocks() when its write is acknowledged. At least min_shards must
  // be durable (promise P2). Reads only the state's settings and cluster map.
  void check_acknowledged(const metadata::Extent& extent, const metadata::BlockRow& block);
  // Checks that a block's shards are durable, just after file data was moved into the block.
  void check_moved(BlockId id);
  // Checks an append block when it is sealed. Its replicas must store its bytes and the seal's
  // epoch durably (kDurability, kPersistence), and must agree (kInvariants).
  void check_sealed(BlockId id);
  // Checks committed reports of lost shards. Reports kVerdict if the shard's file had no fault: the
  // file is intact, or was deleted, or was never stored.
  void check_verdicts(const metadata::JudgeShards& judge);
  std::vector<HeldShard> held_shards() const;
  // Whether the shard's file is corrupt and still counts as durable, so a scrub has yet to find it.
  bool is_damaged(const HeldShard& shard) const;
  // Reports kInvariants for a shard file that must not exist. `commands` is the state's log.
  void check_files(const std::vector<CommittedCommand>& commands);

 private:
  struct Sound {
    uint32_t shard;
    ByteView bytes;  // the shard's data, without checksum table and footer
  };

  std::vector<BlockId> blocks() const;
  const DurableDisk* holder_of(const metadata::BlockRow& row, uint32_t shard) const;
  // Returns the number of shards that are intact, or exempt because of a fault.
  uint32_t check_block(BlockId id, const metadata::BlockRow& row);
  // Reads a replica of an append log. Returns nothing if a fault exempts it from checks.
  std::optional<Result<DurableLog>> look_at_log(const chunk::ShardName& name, NodeId node) const;
  // Returns the number of an append log's replicas that are exempt, or are intact and agree.
  uint32_t check_logs(BlockId id, const metadata::BlockRow& row);
  void check_packed(BlockId id, const metadata::BlockRow& row, uint64_t end);
  void check_code(BlockId id, const ec::StripeShape& shape, const std::vector<Sound>& sound);
  void check_file(const DurableDisk& disk, NodeId node, const chunk::ShardName& name,
                  const std::set<chunk::ShardName>& committed);
  bool is_in_place(NodeId node, const chunk::ShardName& name) const;
  const DurableDisk* disk_of(NodeId node) const;

  const metadata::StateMachine& state_;
  const Disks& disks_;
  CensusCounts& counts_;
  Violations& violations_;
};

}  // namespace dogfs::sim
