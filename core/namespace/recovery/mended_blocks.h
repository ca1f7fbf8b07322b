#pragma once
// Makes the blocks of TornRows agree with the extents of their files. No shard is deleted in the
// process. Pure functions.

#include <set>

#include "core/namespace/recovery/torn_rows.h"

namespace dogfs::metadata {

// Truncates the file before its first extent whose block is unavailable. Returns false if the file
// was intact. A garbage block counts as available until its deletion is ordered.
bool cut_to_whole_blocks(const TornRows& rows, FileHandle file, FileRow& row);

// Rebuilds referrers, garbage and the deduplication index from the files, which must be intact.
// Drops the rows of unused blocks, but keeps their shards for a rescue. Returns the number dropped.
uint64_t mend_blocks(TornRows& rows);

}  // namespace dogfs::metadata
