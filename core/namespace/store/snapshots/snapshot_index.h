#pragma once
// What Tables derive from their rows for tree snapshots, and what they know as the view of a
// snapshot. Plain values; tables_snapshots.cc keeps them in step with the rows.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/ids.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

struct SnapshotIndex {
  // Only the root group's records say which snapshots are complete.
  std::map<SnapshotNumber, TreeSnapshot> records;
  SnapshotNumber highest = 0;                // that this group has begun
  std::map<BlockId, uint32_t> named_blocks;  // by so many extents of old rows
  std::set<BlockId> held_blocks;
  std::multiset<std::pair<InodeId, InodeId>> moved_files;  // with the directories of their names
  // No row of a tree has changed since `highest` began. A restart forgets this, so no log entry may
  // depend on it.
  bool is_steady = false;
  LogIndex begun_at;  // while is_steady

  bool any() const { return !records.empty(); }
  SnapshotNumber newest() const { return any() ? records.rbegin()->first : 0; }
};

struct ShownSnapshot {
  std::map<InodeId, std::string> directory_names;  // of the directories that were loaded
  // The row that a directory of the root has today. Nothing: it has lost that name.
  std::function<std::optional<DirectoryRow>(std::string_view name, InodeId id)> todays_bucket;
};

}  // namespace dogfs::metadata
