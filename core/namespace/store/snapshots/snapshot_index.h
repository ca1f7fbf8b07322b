#pragma once
// SnapshotIndex: all the state that a group derives from its rows for tree snapshots. Only the
// RowStore changes it; row_history.h saves and reads the old rows themselves.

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
  // Only the root group's records say which snapshots are complete.
  std::map<SnapshotNumber, TreeSnapshot> records;
  SnapshotNumber highest = 0;                // the latest snapshot that this group has begun
  std::map<BlockId, uint32_t> named_blocks;  // the number of extents of old rows in each block
  std::set<BlockId> held_blocks;             // blocks that no file uses, but a snapshot may
  // Files whose name is outside their home directory, with the directory of that name.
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
