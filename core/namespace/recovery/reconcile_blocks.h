#pragma once
// In a forced recovery, makes the metadata of blocks agree with the extents of their files. No
// shard is deleted in the process. Pure functions.

#include <set>

#include "core/namespace/recovery/unreconciled_rows.h"

namespace dogfs::metadata {

// Truncates the file before its first extent whose block is unavailable. Returns false if the file
// was intact; otherwise the caller counts the change. A garbage block counts as available until its
// deletion is ordered.
bool truncate_to_intact_blocks(const UnreconciledRows& rows, FileHandle file, FileRow& row);

// Rebuilds referrers, garbage and the deduplication index from the files, which must be intact.
// Drops the rows of unused blocks, but keeps their shards for a rescue. Returns the number dropped.
uint64_t reconcile_blocks(UnreconciledRows& rows);

}  // namespace dogfs::metadata
