#pragma once
// BlockSnapshots: the part of a block's row that concerns tree snapshots, from cluster version 19
// on (../../snapshots/README.md). A plain value, which costs no byte while it has its defaults.

#include <cstdint>
#include <optional>
#include <vector>

#include "core/namespace/api/inode.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"

namespace dogfs::metadata {

// All files of a block allow a weaker storage policy, but earlier snapshots may have the block.
struct WeakeningWait {
  SnapshotNumber until = 0;  // the newest snapshot at the time when the files had agreed
  FileHandle holder = {};    // the file or span of an unshared block
  bool is_deferred = false;  // such a snapshot was found, so no conversion waits for the block
  bool operator==(const WeakeningWait&) const = default;
};

// From cluster version 20 on: all files of a block have once allowed its weaker mark. This is what
// asking them and the snapshots again takes (../../rules/rewriting/weakening.h).
struct AgreedWeakening {
  SnapshotNumber until = 0;        // as in WeakeningWait
  FileHandle holder = {};          // likewise
  FileHandle file = {};            // the file whose step set the mark, if `holder` is a span
  SnapshotNumber asked_until = 0;  // the snapshots up to this number allow the weakening
  InodeId next_file = {};          // the commit of the recoding has asked the files before this id
  bool operator==(const AgreedWeakening&) const = default;
};

struct BlockSnapshots {
  // The leader's last count, as in SnapshotUse. It guides compaction, and never frees a byte.
  uint64_t bytes = 0;
  std::vector<ExclusiveBytes> exclusive = {};

  SnapshotNumber reserved_after = 0;  // the rewriter made the block after this snapshot
  // An export with a snapshot in (moved_after, moved_until] expects bytes here that have moved.
  SnapshotNumber moved_after = 0;
  SnapshotNumber moved_until = 0;

  uint64_t weakenings = 0;                 // the serial number of the last wait
  std::optional<WeakeningWait> wait = {};  // stored only with BlockRow::unchecked_from
  // These two are stored only with BlockRow::converts_to.
  std::optional<AgreedWeakening> agreed = {};
  InodeId postponed_by = {};  // the conversion that owned the mark when it was deferred

  bool operator==(const BlockSnapshots&) const = default;
};

}  // namespace dogfs::metadata
