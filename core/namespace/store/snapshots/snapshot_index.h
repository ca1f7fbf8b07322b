#pragma once
// SnapshotIndex: all the state that a metadata group derives from its rows for tree snapshots. Only
// the RowStore changes it; row_history.h saves and reads the old rows themselves.

#include <cstdint>
#include <map>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// A range of a block that old rows of a file refer to.
struct OldExtent {
  BlockId block;
  InodeId file = {};
  InodeId home = {};
  uint64_t offset = 0;
  uint64_t length = 0;
  FileHandle handle() const { return {home, file}; }
  auto operator<=>(const OldExtent&) const = default;
};

struct PostponedBlocks {
  std::set<BlockId> blocks;
  uint64_t bytes = 0;
};

struct SnapshotIndex {
  // The snapshots known to this group. Only the root group knows which of them are complete.
  std::map<SnapshotNumber, TreeSnapshot> records;
  SnapshotNumber highest = 0;  // the latest snapshot that this metadata group has begun
  std::map<OldExtent, std::vector<SnapshotNumber>> old_extents;  // with the old rows' numbers
  uint64_t inline_old_rows = 0;   // the old rows of files that have inline bytes and no block
  std::set<BlockId> held_blocks;  // blocks that no file uses, but a snapshot may
  // The blocks that snapshots may use beyond files, or whose weakening waits for snapshots.
  std::set<BlockId> counted_blocks;
  std::map<InodeId, PostponedBlocks> postponed;  // by BlockSnapshots::postponed_by; none is empty
  std::map<SnapshotNumber, uint64_t> exclusive_bytes;  // sums over this group's blocks
  // Each extent-tree row (span), with the files and spans that name it now or in an old row.
  std::multiset<std::pair<FileHandle, FileHandle>> span_parents;
  // Files that were moved out of the directory of their creation, with their current directory.
  std::multiset<std::pair<InodeId, InodeId>> moved_files;
  // No row of a tree has changed, and no writer has begun a block, since `highest` began. A restart
  // forgets this, so no log entry may depend on it.
  bool is_steady = false;
  LogIndex begun_at;  // the log entry that began `highest`; valid while is_steady

  bool any() const { return !records.empty(); }
  SnapshotNumber newest() const { return any() ? records.rbegin()->first : 0; }
  // The entries of old_extents for a block and the file ids from `first` to `last`.
  auto old_extents_of(BlockId block, InodeId first, InodeId last) const {
    return std::ranges::subrange(old_extents.lower_bound({block, first}),
                                 old_extents.upper_bound({block, last, InodeId(UINT64_MAX)}));
  }
  void account(const key::Parsed& parsed, std::string_view value, int sign);

 private:
  void account_block(BlockId block, std::string_view value, int sign);
  void account_old_file(const key::Parsed& parsed, std::string_view value, int sign);
  void account_spans(FileHandle parent, const FileRow& row, int sign);
};

}  // namespace dogfs::metadata
