#pragma once
// Mends the rows of mounts (rules/posix/README.md) after a forced recovery.
// Pure functions on the gathered rows, for mended_names.cc.

#include <set>

#include "core/namespace/recovery/torn_rows.h"

namespace dogfs::metadata {

// Erases the files and spans that lack a span, and adds them to `broken`. What is left of a file in
// pieces has no beginning that could pass for a shorter file. Also erases the hard links of files
// that are gone. Call it after files that lack blocks were cut or erased.
void drop_broken_pieces(TornRows& rows, std::set<FileHandle>& broken);

// Derives all that rows say of each other again: sharers, claims, pins, locks, links and places.
// Call it when the names are mended, and before the blocks are.
void mend_inodes(TornRows& rows);

}  // namespace dogfs::metadata
