#pragma once
// The rows of tree snapshots on their way from the group that owns them to a read in another group.
// They never change, so they need no lock and no common moment. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "core/namespace/api/slots.h"
#include "core/namespace/store/btree.h"
#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/row_budget.h"
#include "core/namespace/store/snapshots/old_rows.h"

namespace dogfs::metadata {

class Tables;

// A request for snapshot rows, sent to each group that overlaps `slots`.
struct SnapshotRowRequest {
  SnapshotNumber snapshot = 0;  // 0: a row of the present, such as a block
  SlotRange slots;
  KeyInterval keys;
  uint32_t names = 0;   // how many names in `keys` to send, with their rows; 0: row `keys.begin`
  uint32_t levels = 0;  // also send the first names of subdirectories, down to this depth
  auto fields(this auto& self) {
    return std::tie(self.snapshot, self.slots, self.keys, self.names, self.levels);
  }
};

struct SnapshotRows {
  struct Row {
    SnapshotNumber snapshot = 0;
    std::string key;
    OldRow row;
    auto fields(this auto& self) { return std::tie(self.snapshot, self.key, self.row); }
  };
  // The group has sent all its names among these keys.
  struct Scan {
    SnapshotNumber snapshot = 0;
    KeyInterval keys;
    auto fields(this auto& self) { return std::tie(self.snapshot, self.keys); }
  };
  SlotRange slots;
  std::vector<Row> rows = {};  // a directory comes with its last_mark()
  std::vector<Scan> scans = {};
  std::vector<SnapshotRowRequest> left = {};  // requests left unserved when the row budget ran out
  auto fields(this auto& self) { return std::tie(self.slots, self.rows, self.scans, self.left); }
};

// kNotFound: the group has forgotten a snapshot. kUnavailable: a present row is locked. kInvalid.
Result<SnapshotRows> rows_for_snapshot_read(const Tables& tables,
                                            std::vector<SnapshotRowRequest> wants,
                                            RowBudget budget);

// All snapshot rows that one read has fetched from other groups.
struct FetchedRows {
  struct Group {
    SlotRange slots;
    std::map<SnapshotNumber, KeySet> scanned = {};
  };
  std::map<GroupId, Group> groups;
  std::map<SnapshotNumber, std::map<std::string, OldRow>> rows;
  uint32_t rounds = 0;

  // A split may spread the names of a directory. So everything is dropped if a group has split.
  Group& learn(SlotRange slots);
  // Fails with kCorrupt if the rows are malformed.
  Result<> add(SnapshotRows sent);
  const Group* group_of(Slot slot) const;
};

// Iterates over the names among some keys of one directory that a group owns, as of a snapshot. It
// also stops at the names that came later or belong to other groups, so that the caller can count
// its work.
class SnapshotNameCursor {
 public:
  SnapshotNameCursor(const Tables& tables, SnapshotNumber snapshot, const KeyInterval& keys,
                     const SharedDirectory* mark);
  bool valid() const { return !key_.empty(); }
  const std::string& key() const { return key_; }
  const std::string& value() const { return value_; }  // empty: skip this name
  void next();

 private:
  const SlotRange slots_;
  const SharedDirectory* const mark_;
  const SnapshotNumber snapshot_;
  const std::string end_;
  const std::string old_end_;
  Cursor present_;
  Cursor old_;
  std::string key_;
  std::string value_;
};

}  // namespace dogfs::metadata
