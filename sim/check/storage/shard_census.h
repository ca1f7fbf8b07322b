#pragma once
// ShardCensus: looks at the disks. What the metadata call durable must lie there, soundly, on the
// durable view of the server's disk, at any time, whoever is up: reads through the cluster cannot
// tell, since they are content with any k shards of a block.
//
// An excuse is as narrow as the damage: a file whose own bytes were spoiled, or a shard of a node
// whose whole disk was lost. Everything else that is missing, unsynced, stale or wrong is a
// violation, on whichever server.
//
// In reverse, a shard file that no row names: of a block that was never allocated, on a server that
// its row does not name, or of a shard that had been recorded as durable and whose deletion was
// confirmed, it is a violation. What a writer left behind whose block was never committed, or whose
// copy arrived after the block was gone, is only counted here: a run ends before the grace of such
// orphans does. orphans.h judges their deletion.
//
// Pure. The state must be of a log that holds everything that any server has applied.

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
  uint64_t shards = 0;   // found sound
  uint64_t stripes = 0;  // whose sound cells were seen to be one code word
  uint64_t excused = 0;  // shards
  uint64_t orphans = 0;
  uint64_t logs = 0;                     // of append blocks, found sound
  uint64_t verdicts = 0;                 // of loss, that were judged
  uint64_t shards_with_split_cells = 0;  // sound ones, of which a cell has several checksum units
};

// A shard that the metadata call durable on this disk, of a block that is in use.
struct HeldShard {
  chunk::ShardName name;
  const DurableDisk* disk = nullptr;
};

class ShardCensus {
 public:
  using Disks = std::vector<const DurableDisk*>;

  // All outlive it.
  ShardCensus(const metadata::StateMachine& state, const Disks& disks, CensusCounts& counts,
              Violations& violations);

  // Every sealed block. kDurability for a shard that is not there, soundly, and for a block whose
  // sound shards are not all of one code word.
  void check_blocks();
  // An extent of a file, at the moment that its writer is told it is done: as check_blocks(),
  // and at least min_shards must have become durable (P2). Reads only the state's settings and map.
  void check_acknowledged(const metadata::Extent& extent, const metadata::BlockRow& block);
  // A record that ends at `end` of this block, at the moment that its writer is told it is done:
  // a majority of the logs has it, or has been damaged (kDurability).
  void check_appended(BlockId id, const metadata::BlockRow& row, uint64_t end);
  // Files were just given bytes of this block, so its shards must be durable.
  void check_moved(BlockId id);
  // An append block, at the moment that its length is fixed: its holders have its bytes and the
  // epoch of its seal durably (kDurability, kPersistence) and alike (kInvariants).
  void check_sealed(BlockId id);
  // Verdicts that were recorded. kVerdict when a shard is said to be lost whose own file gave no
  // trouble: either the file is sound, or it was deleted, or never stored.
  void check_verdicts(const metadata::JudgeShards& judge);
  std::vector<HeldShard> held_shards() const;
  // Whether a scrub has still to find it: its file is damaged, and it is still held there.
  bool is_damaged(const HeldShard& shard) const;
  // kInvariants for a shard file that should not be. `commands` is the log that made the state.
  void check_files(const std::vector<CommittedCommand>& commands);

 private:
  struct Sound {
    uint32_t shard;
    ByteView bytes;  // without table and footer
  };

  std::vector<BlockId> blocks() const;
  const DurableDisk* holder_of(const metadata::BlockRow& row, uint32_t shard) const;
  // Shards that are sound or excused.
  uint32_t check_block(BlockId id, const metadata::BlockRow& row);
  // Nothing when there is an excuse for whatever is there.
  std::optional<Result<DurableLog>> look_at_log(const chunk::ShardName& name, NodeId node) const;
  // Holders of an append log that are sound or excused, and hold the same bytes.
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
