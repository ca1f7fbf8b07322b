#pragma once
// Encodes the list of encrypted segments in the row of a file (drawn in README.md). Pure functions,
// internal to the coding of rows. Malformed input is recorded in the RowReader.

#include <vector>

#include "core/namespace/api/encryption/segment.h"
#include "core/namespace/store/row_coding.h"

namespace dogfs::metadata {

uint64_t plain_length_of(const std::vector<Segment>& segments);
void put_segments(Encoder& out, const std::vector<Segment>& segments);
std::vector<Segment> read_segments(RowReader& in);

}  // namespace dogfs::metadata
