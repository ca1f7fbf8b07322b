#pragma once
// Encodes the optional trailing fields of a file's row: the ranges written in place, and the POSIX
// state (README.md). Internal to schema.cc.

#include "core/namespace/store/row_coding.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// Writes nothing for a file that has no pieces and a default PosixRow.
void put_posix(Encoder& out, const FileRow& file);
void read_posix(RowReader& in, FileRow& file);
// Tests an encoded file row without decoding it. False: PosixRow::charged_quotas is empty.
bool may_have_charged_quotas(std::string_view file);

// Encodes the trailing fields of a session that belongs to a mount, or was evicted.
void put_mount(Encoder& out, const SessionRow& session);
void read_mount(RowReader& in, SessionRow& session);

}  // namespace dogfs::metadata
