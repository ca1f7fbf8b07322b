#pragma once
// Spans are the rows that hold the pieces of a long file. Copies, versions and pins share them, and
// each span counts its sharers. These functions keep that count, and the bytes that pins hold.

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Identifies one generation of a file's contents for its readers (FileLocation::contents).
uint64_t content_id_at(InodeId file, uint64_t cuts);

// Changes a span's reference count. At zero, the span is queued for RemoveStep.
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
// The span that has kept these contents for pins.
std::optional<FileHandle> span_with_contents(FileHandle file, const FileRow& row,
                                             uint64_t contents);

}  // namespace dogfs::metadata
