#pragma once
// DataRange: a piece of a file together with its stored bytes, independent of any row. Every file
// can be read as such data ranges, whether its row has pieces or not. Pure functions; only the row
// given is changed.

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

struct DataRange {
  Piece piece;
  std::string content = {};
  std::vector<Extent> extents = {};  // the extents' file offsets are unused

  uint64_t length() const { return piece.length; }
  // The number of entries that this range takes in a row.
  size_t weight() const { return std::max<size_t>(1, extents.size()); }
  // Returns a subrange, with whole frames if encrypted. Not allowed for PieceKind::kSpan.
  DataRange part(uint64_t offset, uint64_t length) const;
  // Shortens the range until it has at most `most` extents, or until one byte is left.
  void shorten_to_weight(size_t most);
};

uint64_t length_of(std::span<const DataRange> data_ranges);
size_t weight_of(std::span<const DataRange> data_ranges);
// Whether all these ranges fit into a single metadata row.
bool fit_one_row(std::span<const DataRange> data_ranges);

// The row's contents as ranges, without an open append block. An unencrypted range has at most one
// extent.
std::vector<DataRange> data_ranges_of(const FileRow& row);
// Returns the parts of a row's data ranges that fall within `range`.
std::vector<DataRange> data_ranges_in(std::span<const DataRange> data_ranges, FileRange range);
// Appends a data range, or extends the last range if `next` continues it.
void append_data_range(std::vector<DataRange>& data_ranges, DataRange next);

// Both functions replace the row's pieces, content, extents and segments. store_whole() writes the
// form without pieces, which all clients know. It returns false and changes nothing if that form
// cannot express the ranges.
void store_pieces(FileRow& row, std::span<const DataRange> data_ranges);
bool store_whole(FileRow& row, std::span<const DataRange> data_ranges);

// Whether the row's pieces (byte ranges) use exactly its extents, and fit its inline content.
bool pieces_match_extents(const FileRow& row);

// Visits in order the data ranges that overlap `range`, each with the row that stores it. The first
// and the last range are not clipped. The visitor returns false to stop.
using DataRangeVisitor =
    std::function<bool(FileHandle holder, uint64_t offset, DataRange data_range)>;
void visit_data_ranges(const Tables& tables, FileHandle file, const FileRow& row, FileRange range,
                       const DataRangeVisitor& visit);

}  // namespace dogfs::metadata
