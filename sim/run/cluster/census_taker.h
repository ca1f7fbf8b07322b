#pragma once
// CensusTaker: runs the ShardCensus during a simulation. It replays the committed log and scans the
// chunk servers' disks, without events or simulated time. It checks a put's blocks when the put is
// acknowledged, an append block's logs soon after its seal, and everything at the end. On request
// it checks the metadata's invariants and space counters. Owned by the run; the cluster and the
// RaftWatch outlive it.

#include <memory>
#include <set>
#include <vector>

#include "sim/check/floors.h"
#include "sim/check/groups/merged_log.h"
#include "sim/check/history.h"
#include "sim/check/storage/compaction_watch.h"
#include "sim/check/storage/replacement.h"
#include "sim/check/storage/shard_census.h"
#include "sim/check/storage/space_census.h"
#include "sim/check/storage/stored_shards.h"

namespace dogfs::sim {

class Cluster;
class RaftWatch;

class CensusTaker {
 public:
  CensusTaker(const Cluster& cluster, RaftWatch& watch, Violations& violations);
  ~CensusTaker();

  // Call at the moment when a client is told that this operation succeeded.
  void acknowledged(const Operation& operation);
  // Applies the newly committed entries. Checks the append blocks that they sealed, and the blocks
  // that they moved packed files to.
  void follow();
  // Checks the invariants and the space counters of the committed metadata.
  void look(Instant now);
  // Describes the first block with missing or misplaced shards in the committed metadata, or
  // returns "".
  std::string lack();
  // The metadata as far as any server has committed them.
  const metadata::StateMachine& state() {
    follow();
    return shadow_.state();
  }
  const MergedLog& log() {
    follow();
    return shadow_;
  }
  // Returns the servers whose disks really store each block's shards.
  StoredShards holdings() { return scan_stored_shards(state(), disks_); }
  // The trash clock of the group that is furthest behind; UINT64_MAX if entries are unknown.
  uint64_t earliest_trash_clock();
  // Whether no pack block in the committed metadata needs compaction.
  bool compacted();
  // These call the ShardCensus methods of the same names on the committed metadata.
  std::vector<HeldShard> held_shards();
  bool is_damaged(const HeldShard& shard);
  // Call when the run ends. Returns the merged log, fully applied unless it has a violation.
  const MergedLog& finish();
  // Call after finish(). Reports pack blocks that have been sparse for longer than `within`.
  void judge_compaction(Instant now, Duration within);
  void count(Tally& tally) const;

 private:
  void count_known(Tally& tally) const;
  void count_space(Tally& tally) const;
  void count_lost_logs(const metadata::JudgeShards& judge);
  void check_invariants();
  SpaceRecount check_space();

  Violations& violations_;
  std::vector<std::unique_ptr<DurableDisk>> chunk_disks_;
  ShardCensus::Disks disks_;
  MergedLog shadow_;
  CensusCounts counts_;       // from the final scan
  CensusCounts counts_puts_;  // from the checks of acknowledged puts
  CensusCounts counts_seals_;
  SpaceCounts space_;
  CompactionWatch compaction_;
  ReplacementWatch replacements_;
  size_t seen_ = 0;    // committed commands processed so far
  uint64_t puts_ = 0;  // puts that created shards
  uint64_t inline_puts_ = 0;
  uint64_t packed_puts_ = 0;
  uint64_t moves_ = 0;           // moves of packed file data
  std::set<BlockId> compacted_;  // blocks that packed file data was moved out of
  uint64_t logs_lost_ = 0;       // replicas of append blocks that were found damaged
  uint64_t looks_ = 0;
};

}  // namespace dogfs::sim
