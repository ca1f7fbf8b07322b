#pragma once
// Messages that carry snapshot rows from the metadata group that owns them to a read in another
// group. Such rows never change, so they need no lock and no common read timestamp. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/namespace/api/slots.h"
#include "core/namespace/store/btree.h"
#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/row_budget.h"
#include "core/namespace/store/snapshots/old_rows.h"

namespace dogfs::metadata {

class Tables;

// A request for snapshot rows, sent to each metadata group that overlaps `slots`.
struct SnapshotRowRequest {
  SnapshotNumber snapshot = 0;  // 0: read the current row, as for blocks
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
    // A row that is sent has its own bytes, and only the end of a record can have OldRow::borrows.
    auto fields(this auto& self) {
      return std::tie(self.snapshot, self.key, self.row.value, self.row.directory, self.row.name);
    }
  };
  // A key range for which the answering group has sent all of its directory entries.
  struct Scan {
    SnapshotNumber snapshot = 0;
    KeyInterval keys;
    auto fields(this auto& self) { return std::tie(self.snapshot, self.keys); }
  };
  SlotRange slots;
  std::vector<Row> rows = {};  // includes the sharing mark of each directory sent
  std::vector<Scan> scans = {};
  std::vector<SnapshotRowRequest> left = {};  // requests left unserved when the row budget ran out
  auto fields(this auto& self) { return std::tie(self.slots, self.rows, self.scans, self.left); }
};

// Serves another metadata group's read. kNotFound: a snapshot is gone. kUnavailable: a current row
// is locked. kInvalid: a request is malformed.
Result<SnapshotRows> rows_for_snapshot_read(const Tables& tables,
                                            std::vector<SnapshotRowRequest> wants,
                                            RowBudget budget);

// All snapshot rows that one read has fetched from other metadata groups.
struct FetchedRows {
  struct Group {
    SlotRange slots;
    std::map<SnapshotNumber, KeySet> scanned = {};
  };
  std::map<GroupId, Group> groups;
  std::map<SnapshotNumber, std::map<std::string, OldRow>> rows;
  // The rows of all groups that name a span, by the span and by the newest snapshot that was
  // complete before the groups were asked.
  using SpanInSnapshots = std::pair<FileHandle, SnapshotNumber>;
  std::map<SpanInSnapshots, std::vector<FileHandle>> span_parents;
  uint32_t rounds = 0;

  // Records a group's slots. Drops all fetched rows if a group has split, as names may have moved.
  Group& learn(SlotRange slots);
  // Fails with kCorrupt if the rows are malformed.
  Result<> add(SnapshotRows sent);
  const Group* group_of(Slot slot) const;
};

// Iterates over the names among some keys of one directory that a metadata group owns, as of a
// snapshot. It also stops at the names that came later or belong to other groups, so that the
// caller can count its work.
class SnapshotNameCursor {
 public:
  SnapshotNameCursor(const Tables& tables, SnapshotNumber snapshot, const KeyInterval& keys,
                     const SharedDirectory* mark);
  bool valid() const { return !key_.empty(); }
  const std::string& key() const { return key_; }
  const std::string& value() const { return value_; }  // empty: the caller must skip this entry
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
