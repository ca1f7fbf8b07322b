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

  bool exists() const { return !value.empty(); }
  auto fields(this auto& self) { return std::tie(self.value, self.directory, self.name); }
  bool operator==(const OldRow&) const = default;
};

// The old row serves the snapshots up to `number` that no earlier old row of `key` serves.
struct OldKey {
  std::string key;
  SnapshotNumber number = 0;
};

namespace key {

// The record with number 0 in its key has the highest number that the group has begun.
std::string tree_snapshot(SnapshotNumber number);
// Old rows sort by `key`, and then by number. `key` has at least an id and a tag.
std::string old_row(std::string_view key, SnapshotNumber number);
KeyInterval all_old_rows();
// Parses the tail of an old row's key. Returns nothing if the tail is malformed.
std::optional<OldKey> old_key_in(std::string_view tail);
// These two parse the whole key of an old row, which must be valid.
OldKey old_key_of(std::string_view old);
SnapshotNumber old_row_snapshot_number(std::string_view old);
// Whether both keys are of old rows of the same row. `other` may be any key.
bool is_same_old_key(std::string_view old, std::string_view other);

}  // namespace key

// The kinds of rows that make up a tree.
bool is_tree_row(Tag tag);
// Uploads, pins, packs and dropped files are in no snapshot.
bool is_in_snapshots(Tag tag, std::optional<std::string_view> value);

std::string encode(const OldRow& row);
std::string encode(const TreeSnapshot& record);
template <>
Result<OldRow> decode(std::string_view bytes);
template <>
Result<TreeSnapshot> decode(std::string_view bytes);
// Checks a record or an old row. Errors as for decode().
Result<> check_snapshot_row(const key::Parsed& key, std::string_view value);

// The blocks of the extents of an old row, without a block that was open for appends.
std::vector<BlockId> blocks_of_old_row(const key::Parsed& key, std::string_view value);

// The mark of a directory among a group's rows. A removed directory with spread names leaves its
// mark as an old row, which says where the old rows of those names are stored.
std::optional<SharedDirectory> last_mark(const BTreeView& rows, InodeId directory);
// The slot that owns a row of a tree, and its old rows.
Slot last_owner(const BTreeView& rows, const key::Parsed& key);

}  // namespace dogfs::metadata
