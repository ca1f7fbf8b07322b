#pragma once
// Hard links. The first name of a file is an ordinary name, and pays the quota. Each further name
// leads to a row of its own without bytes (HardLink), which repeats the file's attributes. So a
// listing needs no row of another group, and operations on names need not know of links.

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/rules/tree/resolve.h"

namespace dogfs::metadata {

// If `place` is a hard link, redirects its entry and its last directory to the file's first name.
// Operations on the file use it, and operations on the name do not.
void follow_link(const Tables& tables, Resolved& place);

// Call it when a file loses a name. Returns true if another hard link keeps the file alive.
bool survives_by_link(Tables& tables, const EntryContext& entry, FileHandle file, FileRow row);

Response apply(Tables& tables, const EntryContext& entry, const ChargeLiveLinks& operation);

// Whether both entries are names of one file.
bool is_same_file(const Tables& tables, const DentryRow& one, const DentryRow& other);

// Fails with kPrecondition if the file has hard links or is not a regular file. The message says
// that `action` is impossible.
Result<> check_ordinary_file(const FileRow& row, std::string_view path, std::string_view action);

}  // namespace dogfs::metadata
