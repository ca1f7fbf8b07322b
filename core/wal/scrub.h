#pragma once
// Verifies the files of a log that is in use, as the device has them. Reads one piece at a time,
// with a pause after each full piece, and changes nothing. Each function returns the bytes that it
// read. Errors: kCorrupt (also for unreadable sectors), kNotFound, and those of opening a file.

#include <cstdint>

#include "core/wal/recovery.h"
#include "core/wal/snapshot_file.h"

namespace dogfs::wal {

// Checks the header, and all frames up to the last record that `segment` names. Later frames may be
// written meanwhile.
Task<Result<uint64_t>> scrub_segment(Env& env, Options log, Segment segment);
Task<Result<uint64_t>> scrub_snapshot(Env& env, SnapshotPlace place, LogIndex index);

}  // namespace dogfs::wal
