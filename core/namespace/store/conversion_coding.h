#pragma once
// Encodes the optional trailing fields of directory and block rows, for policy conversions.
// Internal to schema.cc and schema_blocks.cc.
//
//     directory: [ 255 | serial | rate + 1, or 0 | ranges of slots ] [ name of the key ]
//     block:     [ 3 | first unchecked file ] [ 2 | marked policy ] [ 1 | policy of a stand-in ]

#include "core/namespace/store/row_coding.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

void put_directory_tail(Encoder& out, const DirectoryRow& row);
void read_directory_tail(RowReader& in, DirectoryRow& row);
void put_block_tail(Encoder& out, const BlockRow& row);
void read_block_tail(RowReader& in, BlockRow& row);

}  // namespace dogfs::metadata
