#pragma once
// ByteMover: runs one compaction task. It reads the live ranges of old blocks into memory, stores
// them as a new block, and commits their new locations to the metadata. Bytes that several files
// share are stored once. A mover that fails or is killed leaves only garbage behind.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/proto/cluster_codec.h"
#include "nodes/chunk/repair_pace.h"
#include "nodes/chunk/rewriting/block_copier.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

class ByteMover {
 public:
  ByteMover(BlockCopier& copier, RepairPace& pace, proto::CompactionReport& report,
            metadata::RewriteTask task);

  Task<Result<void>> run();

 private:
  using Ranges = std::vector<metadata::MovedRange>;
  using RangesByFile = std::map<metadata::FileHandle, std::set<metadata::PackedRange>>;

  Task<Result<void>> add_live_bytes(BlockId block);
  Task<Result<void>> find_snapshot_ranges(BlockId block, RangesByFile& files);
  Task<Result<void>> add_ranges(metadata::LocatedBlock block, Ranges ranges);
  Task<Result<void>> add_inline(Ranges ranges);
  Task<Result<void>> reserve_space(uint64_t bytes);
  Task<Result<void>> store();
  Task<Result<void>> commit(metadata::MoveBytes move, Ranges ranges);

  BlockCopier& copier_;
  RepairPace& pace_;
  proto::CompactionReport& report_;
  const metadata::RewriteTask task_;
  Session session_;
  std::string bytes_;  // the content of the new block, gathered so far
  Ranges ranges_;      // the source ranges that bytes_ was copied from
  // File ids at which a metadata group may begin. One MoveBytes redirects the snapshots' rows of
  // only one group.
  std::set<InodeId> group_starts_;
};

}  // namespace dogfs::nodes
