#pragma once
// SnapshotIndex: all the state that a metadata group derives from its rows for tree snapshots. Only
// the RowStore changes it; row_history.h saves and reads the old rows themselves.

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "core/base/ids.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

struct SnapshotIndex {
  // The snapshots known to this group. Only the root group knows which of them are complete.
  std::map<SnapshotNumber, TreeSnapshot> records;
  SnapshotNumber highest = 0;  // the latest snapshot that this metadata group has begun
  std::map<BlockId, uint32_t> named_blocks;  // references to each block from preserved rows
  std::set<BlockId> held_blocks;             // blocks that no file uses, but a snapshot may
  // Files that were moved out of the directory of their creation, with their current directory.
  std::multiset<std::pair<InodeId, InodeId>> moved_files;
  // No row of a tree has changed since `highest` began. A restart forgets this, so no log entry may
  // depend on it.
  bool is_steady = false;
  LogIndex begun_at;  // the log entry that began `highest`; valid while is_steady

  bool any() const { return !records.empty(); }
  SnapshotNumber newest() const { return any() ? records.rbegin()->first : 0; }
  void account(const key::Parsed& parsed, std::string_view value, int sign);
};

}  // namespace dogfs::metadata
