#pragma once
// The end of a file's row that holds its pieces and its PosixRow (drawn in README.md). Internal to
// schema.cc.

#include "core/namespace/store/row_coding.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// Writes nothing for a file that has no pieces and a default PosixRow.
void put_posix(Encoder& out, const FileRow& file);
void read_posix(RowReader& in, FileRow& file);

// The end of the row of a session that is listed as a mount, or is evicted.
void put_mount(Encoder& out, const SessionRow& session);
void read_mount(RowReader& in, SessionRow& session);

}  // namespace dogfs::metadata
