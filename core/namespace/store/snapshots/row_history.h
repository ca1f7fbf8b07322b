#pragma once
// Copy-on-write for tree snapshots (../../snapshots/README.md): saves a row before its first change
// after a snapshot, and reads a row as of a snapshot. Old rows need no guard, because they follow
// from a write that the guard has allowed.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/namespace/store/local_rows.h"
#include "core/namespace/store/snapshots/old_rows.h"

namespace dogfs::metadata {

// Runs before the row `key` gets the value `after`, or is erased, while any snapshot exists.
// Returns whether the change alters a tree as snapshots show it.
bool save_old_rows(RowStore& store, const std::string& key, const key::Parsed& parsed,
                   std::optional<std::string_view> after);

// Reads a row as of a snapshot. Only in the owning group does a miss prove that it did not exist.
OldRow row_at(LocalRows rows, SnapshotNumber snapshot, const std::string& key);
// Whether the file is older than the newest snapshot, which may be of another directory.
bool would_keep(LocalRows rows, FileHandle file);
// The number of the last old row of `key` below `number`, or 0. The next old row, or else the
// present row, serves the snapshots after that number.
SnapshotNumber previous_old_row(LocalRows rows, const std::string& key,
                                SnapshotNumber number = UINT64_MAX);
SnapshotNumber previous_old_row(const BTreeView& rows, const std::string& key,
                                SnapshotNumber number);
// Whether the next change of the row `key` saves an old row in this metadata group.
bool would_save_old_row(LocalRows rows, const std::string& key);
// Whether a reader may use `row`, which row_at() gave. Only a file's owner keeps the places and the
// storage policy in its old rows up to date.
bool is_reliable_row(const RowStore& store, const std::string& key, const OldRow& row);
// The first and the last id of the files that this metadata group owns.
std::pair<InodeId, InodeId> owned_file_ids(LocalRows rows);
// Whether an old row that readers use refers to the block.
bool is_in_old_rows(const RowStore& store, BlockId block);
// The directory with the first name of a published file.
InodeId directory_of_file(LocalRows rows, FileHandle file);

}  // namespace dogfs::metadata
