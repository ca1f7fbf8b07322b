#pragma once
// Spans are the rows of a long file's extent tree. Copies, versions and readers' pins share them by
// reference counting. These functions maintain the counts, and the old content that pins hold.

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Identifies one generation of a file's contents for its readers (FileLocation::contents).
uint64_t content_id_at(InodeId file, uint64_t cuts);

// Changes the reference count of an extent-tree row. At zero, the row is queued for deletion.
void add_sharers(Tables& tables, const EntryContext& entry, FileHandle span, int64_t change);

// Turns a copy of a file's row into the row of another file with the same bytes. The caller shares
// the blocks of its extents.
void detach_copy(Tables& tables, FileRow& row);

// Records a pin on these contents of the file (0: the present contents). Returns their content
// generation, or nothing if they are gone. The caller writes the row.
std::optional<uint64_t> pin_contents(FileHandle file, FileRow& row, uint64_t contents);
// Removes a pin, or a mount's lease, from the pinned file's row. True if the row changed.
bool release_pin(Tables& tables, const EntryContext& entry, InodeId pin, const FileRow& pin_row,
                 FileRow& row);
// Returns the row that preserves this earlier content of the file for readers that pinned it.
std::optional<FileHandle> span_with_contents(FileHandle file, const FileRow& row,
                                             uint64_t contents);

}  // namespace dogfs::metadata
