#pragma once
// Spans are the rows that hold the pieces of a long file. Copies, versions and pins share them, and
// each span counts its sharers. These functions keep that count, and the bytes that pins hold.

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Names the bytes of a file for its readers (FileLocation::contents).
uint64_t contents_at(InodeId file, uint64_t cuts);

// A span without sharers is left to RemoveStep.
void add_sharers(Tables& tables, const EntryContext& entry, FileHandle span, int64_t change);

// Turns a copy of a file's row into the row of another file with the same bytes. The caller shares
// the blocks of its extents.
void detach_copy(Tables& tables, FileRow& row);

// A pin on these contents (0: the present bytes). Gives the cuts that they have; nothing if they
// are gone. The caller writes the row.
std::optional<uint64_t> hold_contents(FileHandle file, FileRow& row, uint64_t contents);
// The end of a pin on the file, which may be a claim. True if the row changed.
bool release_pin(Tables& tables, const EntryContext& entry, InodeId pin, const FileRow& pin_row,
                 FileRow& row);
// The span that has kept these contents for pins.
std::optional<FileHandle> span_with_contents(FileHandle file, const FileRow& row,
                                             uint64_t contents);

}  // namespace dogfs::metadata
