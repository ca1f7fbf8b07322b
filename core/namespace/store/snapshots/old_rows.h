#pragma once
// The two kinds of rows that tree snapshots add (../../snapshots/README.md): the record of each
// snapshot, and the old rows, which say what a row was before its first change after a snapshot.
// Pure functions of keys and values.

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "core/namespace/store/btree.h"
#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// A row as a snapshot shows it, with the directory or the name that it had at that time.
struct OldRow {
  std::string value = {};  // empty: there was no such row
  InodeId directory = {};  // for a file: its parent directory at the time
  std::string name = {};   // for a directory: its name at the time; empty if hidden
  // Only as stored: the file's inline bytes are those of its next version (shared_content.h).
  Appended<bool> borrows = {};

  bool exists() const { return !value.empty(); }
  auto fields(this auto& self) {
    return std::tie(self.value, self.directory, self.name, self.borrows);
  }
  bool operator==(const OldRow&) const = default;
};

// Identifies a preserved version of the row `key`. It is valid for the snapshots up to `number`
// that no earlier version covers.
struct OldKey {
  std::string key;
  SnapshotNumber number = 0;
};

namespace key {

// The key of a snapshot's record. Key 0 stores the highest snapshot number begun in this group.
std::string tree_snapshot(SnapshotNumber number);
// The key of a row version kept for snapshots. Sorts by `key` (at least id and tag), then number.
std::string old_row(std::string_view key, SnapshotNumber number);
KeyInterval all_old_rows();
// Parses the tail of an old row's key. Returns nothing if the tail is malformed.
std::optional<OldKey> old_key_in(std::string_view tail);
// These two parse the whole key of an old row, which must be valid.
OldKey old_key_of(std::string_view old);
SnapshotNumber old_row_snapshot_number(std::string_view old);
// Whether both keys name preserved versions of the same row. `other` may be any key.
bool is_same_old_key(std::string_view old, std::string_view other);

}  // namespace key

// Whether rows of this kind describe the directory tree, and so are preserved for snapshots.
bool is_tree_row(Tag tag);
// Whether snapshots include this row. They exclude uploads, pins, packs and dropped files.
bool is_in_snapshots(Tag tag, std::optional<std::string_view> value);

std::string encode(const OldRow& row);
std::string encode(const TreeSnapshot& record);
template <>
Result<OldRow> decode(std::string_view bytes);
template <>
Result<TreeSnapshot> decode(std::string_view bytes);
// Validates a snapshot's record or a preserved row version. Errors: kCorrupt, kUnsupported.
Result<> check_snapshot_row(const key::Parsed& key, std::string_view value);

// The blocks that a preserved file row refers to, except a block that was open for appends.
std::vector<BlockId> blocks_of_old_row(const key::Parsed& key, std::string_view value);

// Returns how a directory's entries are spread over groups. For a removed directory this comes from
// a preserved row, so that snapshots can still find its entries.
std::optional<SharedDirectory> last_mark(const BTreeView& rows, InodeId directory);
// The slot that owns a row and its preserved versions, even if its directory was removed.
Slot last_owner(const BTreeView& rows, const key::Parsed& key);

}  // namespace dogfs::metadata
