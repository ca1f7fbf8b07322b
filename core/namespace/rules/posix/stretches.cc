#include "core/namespace/rules/posix/stretches.h"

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
void add_extents(FileRow& row, std::span<const Stretch> stretches) {
  for (const Stretch& stretch : stretches) {
    for (Extent extent : stretch.extents) {
      extent.file_offset = row.stored_length();
      row.extents.push_back(extent);
    }
  }
}

bool has_whole_form(std::span<const Stretch> stretches) {
  size_t content = 0;
  for (size_t i = 0; i < stretches.size(); ++i) {
    const Piece& piece = stretches[i].piece;
    const Piece& before = stretches[i > 0 ? i - 1 : 0].piece;
    if (!piece.has_bytes() || piece.sealed.has_value() != before.sealed.has_value()) return false;
    if (piece.sealed && (piece.sealed->start > 0 || piece.kind != before.kind)) return false;
    if (piece.kind == PieceKind::kInline && before.kind != PieceKind::kInline) return false;
    content += stretches[i].content.size();
  }
  return content <= limits::kInlineBytesMax && weight_of(stretches) <= limits::kBlocksPerLocation;
}

bool visit_below(const Tables& tables, FileHandle holder, const FileRow& row, uint64_t begin,
                 FileRange range, const StretchVisitor& visit) {
  for (Stretch& stretch : stretches_of(row)) {
    const uint64_t offset = std::exchange(begin, begin + stretch.length());
    if (begin <= range.offset) continue;
    if (offset >= range.end()) return false;
    const FileHandle span = stretch.piece.span;
    const bool goes_on = stretch.piece.kind == PieceKind::kSpan
                             ? visit_below(tables, span, *tables.file(span), offset, range, visit)
                             : visit(holder, offset, std::move(stretch));
    if (!goes_on) return false;
  }
  return true;
}

}  // namespace

Stretch Stretch::part(uint64_t offset, uint64_t length) const {
  Stretch out{piece};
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

void Stretch::shorten_to_weight(size_t most) {
  while (weight() > most && length() > 1) *this = part(0, length() / 2);
}

uint64_t length_of(std::span<const Stretch> stretches) {
  uint64_t sum = 0;
  for (const Stretch& stretch : stretches) sum += stretch.length();
  return sum;
}

size_t weight_of(std::span<const Stretch> stretches) {
  size_t sum = 0;
  for (const Stretch& stretch : stretches) sum += stretch.weight();
  return sum;
}

bool fit_one_row(std::span<const Stretch> stretches) {
  if (weight_of(stretches) > limits::kPiecesPerRow) return false;
  std::set<std::string_view> contents;
  size_t bytes = 0;
  for (const Stretch& stretch : stretches)
    if (!stretch.content.empty() && contents.insert(stretch.content).second)
      bytes += stretch.content.size();
  return bytes <= limits::kInlineBytesMax;
}

std::vector<Stretch> stretches_of(const FileRow& row) {
  const std::vector<Piece> whole = row.pieces.empty() ? pieces_of_whole(row) : std::vector<Piece>();
  std::vector<Stretch> out;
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

std::vector<Stretch> stretches_in(std::span<const Stretch> stretches, FileRange range) {
  std::vector<Stretch> out;
  uint64_t offset = 0;
  for (const Stretch& stretch : stretches) {
    const uint64_t begin = std::max(offset, range.offset);
    const uint64_t end = std::min(offset + stretch.length(), range.end());
    if (begin < end) out.push_back(stretch.part(begin - offset, end - begin));
    offset += stretch.length();
  }
  return out;
}

void append_stretch(std::vector<Stretch>& stretches, Stretch next) {
  if (next.length() == 0) return;
  Stretch* const last = stretches.empty() ? nullptr : &stretches.back();
  bool joins = last != nullptr && last->piece.kind == next.piece.kind &&
               next.piece.kind != PieceKind::kSpan && !last->piece.sealed && !next.piece.sealed &&
               last->content.size() + next.content.size() <= limits::kInlineBytesMax;
  if (joins && next.piece.kind == PieceKind::kExtents) {
    Extent& extent = last->extents.front();
    joins = extent.block == next.extents.front().block &&
            extent.block_offset + extent.length == next.extents.front().block_offset;
    if (joins) extent.length += next.length();
  }
  if (!joins) return stretches.push_back(std::move(next));
  last->piece.length += next.length();
  last->content += next.content;
}

// The parts of an encrypted frame each have the whole frame, which the content holds once.
void store_pieces(FileRow& row, std::span<const Stretch> stretches) {
  clear_bytes(row);
  std::map<std::string_view, uint64_t> contents;
  for (const Stretch& stretch : stretches) {
    Piece& piece = row.pieces.emplace_back(stretch.piece);
    piece.content_offset = 0;
    if (stretch.content.empty()) continue;
    const auto [known, is_new] = contents.try_emplace(stretch.content, row.content.size());
    if (is_new) row.content += stretch.content;
    piece.content_offset = known->second;
  }
  add_extents(row, stretches);
}

bool store_whole(FileRow& row, std::span<const Stretch> stretches) {
  if (!has_whole_form(stretches)) return false;
  clear_bytes(row);
  for (const Stretch& stretch : stretches) {
    row.content += stretch.content;
    if (const auto& sealed = stretch.piece.sealed)
      row.segments.push_back({sealed->key, stretch.length(), sealed->written});
  }
  add_extents(row, stretches);
  return true;
}

bool pieces_fit(const FileRow& row) {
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

void visit_stretches(const Tables& tables, FileHandle file, const FileRow& row, FileRange range,
                     const StretchVisitor& visit) {
  visit_below(tables, file, row, 0, range, visit);
}

}  // namespace dogfs::metadata
