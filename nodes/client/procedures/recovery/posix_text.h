#pragma once
// The fields that mounts add to the line of a file in an export (namespace_text.h): pieces, hard
// links, leases and locks.

#include "core/namespace/store/schema.h"
#include "nodes/client/procedures/recovery/row_text.h"

namespace dogfs::procedures::row_text {

json handle_to_json(metadata::FileHandle file);
metadata::FileHandle handle_of(const json& value);

json piece_to_json(const metadata::Piece& piece);
metadata::Piece piece_of(const json& value);

void add_posix(const metadata::PosixRow& from, json& line);
metadata::PosixRow posix_of(const Line& line);

}  // namespace dogfs::procedures::row_text
