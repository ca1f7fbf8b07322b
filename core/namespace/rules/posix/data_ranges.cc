#include "core/namespace/rules/posix/data_ranges.h"

#include <algorithm>
#include <set>

#include "core/base/check.h"

namespace dogfs::metadata {
namespace {

// Takes bytes from the front of extents.
class ExtentCursor {
 public:
  explicit ExtentCursor(std::span<const Extent> extents) : left_(extents) {}

  std::vector<Extent> take(uint64_t bytes) {
    std::vector<Extent> out;
    while (bytes > 0) {
      CHECK(!left_.empty(), "the extents of a file end {} bytes too early", bytes);
      const Extent& first = left_.front();
      const uint64_t length = std::min(bytes, first.length - used_);
      out.push_back(
          {.length = length, .block = first.block, .block_offset = first.block_offset + used_});
      bytes -= length;
      used_ += length;
      if (used_ < first.length) break;
      left_ = left_.subspan(1);
      used_ = 0;
    }
    return out;
  }

 private:
  std::span<const Extent> left_;
  uint64_t used_ = 0;
};

std::vector<Piece> pieces_of_whole(const FileRow& row) {
  std::vector<Piece> pieces;
  if (row.segments.empty()) {
    pieces = {{.kind = PieceKind::kInline, .length = row.content.size()},
              {.kind = PieceKind::kExtents, .length = row.stored_length() - row.content.size()}};
  }
  uint64_t stored = 0;
  for (const Segment& segment : row.segments) {
    const bool is_inline = stored < row.content.size();
    pieces.push_back({.kind = is_inline ? PieceKind::kInline : PieceKind::kExtents,
                      .length = segment.length,
                      .content_offset = is_inline ? stored : 0,
                      .sealed = SegmentSlice{segment.key, 0, segment.written}});
    stored += segment.stored_bytes();
  }
  std::erase_if(pieces, [](const Piece& piece) { return piece.length == 0; });
  return pieces;
}

void clear_bytes(FileRow& row) {
  row.pieces.clear();
  row.content.clear();
  row.extents.clear();
  row.segments.clear();
}

// Call it after the inline content is set, because the extents follow that content.
void add_extents(FileRow& row, std::span<const DataRange> data_ranges) {
  for (const DataRange& data_range : data_ranges) {
    for (Extent extent : data_range.extents) {
      extent.file_offset = row.stored_length();
      row.extents.push_back(extent);
    }
  }
}

bool has_whole_form(std::span<const DataRange> data_ranges) {
  size_t content = 0;
  for (size_t i = 0; i < data_ranges.size(); ++i) {
    const Piece& piece = data_ranges[i].piece;
    const Piece& before = data_ranges[i > 0 ? i - 1 : 0].piece;
    if (!piece.has_bytes() || piece.sealed.has_value() != before.sealed.has_value()) return false;
    if (piece.sealed && (piece.sealed->start > 0 || piece.kind != before.kind)) return false;
    if (piece.kind == PieceKind::kInline && before.kind != PieceKind::kInline) return false;
    content += data_ranges[i].content.size();
  }
  return content <= limits::kInlineBytesMax && weight_of(data_ranges) <= limits::kBlocksPerLocation;
}

bool visit_below(const Tables& tables, FileHandle holder, const FileRow& row, uint64_t begin,
                 FileRange range, const DataRangeVisitor& visit) {
  for (DataRange& data_range : data_ranges_of(row)) {
    const uint64_t offset = std::exchange(begin, begin + data_range.length());
    if (begin <= range.offset) continue;
    if (offset >= range.end()) return false;
    const FileHandle span = data_range.piece.span;
    const bool goes_on = data_range.piece.kind == PieceKind::kSpan
                             ? visit_below(tables, span, *tables.file(span), offset, range, visit)
                             : visit(holder, offset, std::move(data_range));
    if (!goes_on) return false;
  }
  return true;
}

}  // namespace

DataRange DataRange::part(uint64_t offset, uint64_t length) const {
  DataRange out{piece};
  out.piece.length = length;
  uint64_t skipped = offset;
  if (piece.sealed) {
    out.piece.sealed->start += offset;
    skipped = out.piece.sealed->stored_begin() - piece.sealed->stored_begin();
  }
  if (piece.kind == PieceKind::kInline)
    out.content = content.substr(skipped, out.piece.stored_bytes());
  if (piece.kind != PieceKind::kExtents) return out;
  ExtentCursor cursor(extents);
  cursor.take(skipped);
  out.extents = cursor.take(out.piece.stored_bytes());
  return out;
}

void DataRange::shorten_to_weight(size_t most) {
  while (weight() > most && length() > 1) *this = part(0, length() / 2);
}

uint64_t length_of(std::span<const DataRange> data_ranges) {
  uint64_t sum = 0;
  for (const DataRange& data_range : data_ranges) sum += data_range.length();
  return sum;
}

size_t weight_of(std::span<const DataRange> data_ranges) {
  size_t sum = 0;
  for (const DataRange& data_range : data_ranges) sum += data_range.weight();
  return sum;
}

bool fit_one_row(std::span<const DataRange> data_ranges) {
  if (weight_of(data_ranges) > limits::kPiecesPerRow) return false;
  std::set<std::string_view> contents;
  size_t bytes = 0;
  for (const DataRange& data_range : data_ranges)
    if (!data_range.content.empty() && contents.insert(data_range.content).second)
      bytes += data_range.content.size();
  return bytes <= limits::kInlineBytesMax;
}

std::vector<DataRange> data_ranges_of(const FileRow& row) {
  const std::vector<Piece> whole = row.pieces.empty() ? pieces_of_whole(row) : std::vector<Piece>();
  std::vector<DataRange> out;
  ExtentCursor cursor(row.extents);
  for (const Piece& piece : row.pieces.empty() ? whole : row.pieces) {
    if (piece.kind == PieceKind::kInline) {
      out.push_back({piece, row.content.substr(piece.content_offset, piece.stored_bytes())});
    } else if (piece.kind != PieceKind::kExtents || piece.sealed) {
      out.push_back({piece, {}, cursor.take(piece.stored_bytes())});
    } else {
      for (const Extent& extent : cursor.take(piece.length))
        out.push_back({{.kind = PieceKind::kExtents, .length = extent.length}, {}, {extent}});
    }
  }
  return out;
}

std::vector<DataRange> data_ranges_in(std::span<const DataRange> data_ranges, FileRange range) {
  std::vector<DataRange> out;
  uint64_t offset = 0;
  for (const DataRange& data_range : data_ranges) {
    const uint64_t begin = std::max(offset, range.offset);
    const uint64_t end = std::min(offset + data_range.length(), range.end());
    if (begin < end) out.push_back(data_range.part(begin - offset, end - begin));
    offset += data_range.length();
  }
  return out;
}

void append_data_range(std::vector<DataRange>& data_ranges, DataRange next) {
  if (next.length() == 0) return;
  DataRange* const last = data_ranges.empty() ? nullptr : &data_ranges.back();
  bool joins = last != nullptr && last->piece.kind == next.piece.kind &&
               next.piece.kind != PieceKind::kSpan && !last->piece.sealed && !next.piece.sealed &&
               last->content.size() + next.content.size() <= limits::kInlineBytesMax;
  if (joins && next.piece.kind == PieceKind::kExtents) {
    Extent& extent = last->extents.front();
    joins = extent.block == next.extents.front().block &&
            extent.block_offset + extent.length == next.extents.front().block_offset;
    if (joins) extent.length += next.length();
  }
  if (!joins) return data_ranges.push_back(std::move(next));
  last->piece.length += next.length();
  last->content += next.content;
}

// Pieces of one encrypted frame each carry the whole frame, so equal inline bytes are stored once.
void store_pieces(FileRow& row, std::span<const DataRange> data_ranges) {
  clear_bytes(row);
  std::map<std::string_view, uint64_t> contents;
  for (const DataRange& data_range : data_ranges) {
    Piece& piece = row.pieces.emplace_back(data_range.piece);
    piece.content_offset = 0;
    if (data_range.content.empty()) continue;
    const auto [known, is_new] = contents.try_emplace(data_range.content, row.content.size());
    if (is_new) row.content += data_range.content;
    piece.content_offset = known->second;
  }
  add_extents(row, data_ranges);
}

bool store_whole(FileRow& row, std::span<const DataRange> data_ranges) {
  if (!has_whole_form(data_ranges)) return false;
  clear_bytes(row);
  for (const DataRange& data_range : data_ranges) {
    row.content += data_range.content;
    if (const auto& sealed = data_range.piece.sealed)
      row.segments.push_back({sealed->key, data_range.length(), sealed->written});
  }
  add_extents(row, data_ranges);
  return true;
}

bool pieces_match_extents(const FileRow& row) {
  uint64_t in_extents = 0;
  for (const Piece& piece : row.pieces) {
    if (piece.kind == PieceKind::kExtents) in_extents += piece.stored_bytes();
    if (piece.kind == PieceKind::kInline &&
        piece.content_offset + piece.stored_bytes() > row.content.size())
      return false;
  }
  return in_extents == row.stored_length() - row.content.size() && !row.unsealed() &&
         row.length() <= limits::kFileBytesMax;
}

void visit_data_ranges(const Tables& tables, FileHandle file, const FileRow& row, FileRange range,
                       const DataRangeVisitor& visit) {
  visit_below(tables, file, row, 0, range, visit);
}

}  // namespace dogfs::metadata
