#include "nodes/client/procedures/file_holes.h"

#include <algorithm>
#include <utility>

#include "nodes/client/memory_stream.h"

namespace dogfs::procedures {
namespace {

void keep_largest_holes(Holes& holes) {
  if (holes.size() <= metadata::kImageHolesMax) return;
  std::ranges::sort(holes, {},
                    [](const auto& hole) { return std::pair(~hole.length, hole.offset); });
  holes.resize(metadata::kImageHolesMax);
  std::ranges::sort(holes, {}, &metadata::FileRange::offset);
}

}  // namespace

Task<Result<Holes>> holes_of(nodes::Client& client, metadata::ImageFound file) {
  Holes holes;
  for (uint64_t offset = 0; file.has_holes && offset < file.image.length;) {
    CO_TRY(location, co_await client.locate(file.file, offset));
    if (location.pieces.empty()) break;
    for (const metadata::LocatedPiece& piece : location.pieces) {
      const uint64_t begin = std::exchange(offset, piece.offset + piece.length);
      if (!piece.is_hole()) continue;
      if (holes.empty() || holes.back().end() != begin) holes.push_back({begin, 0});
      holes.back().length += offset - begin;
    }
    if (holes.size() > 2 * metadata::kImageHolesMax) keep_largest_holes(holes);
  }
  keep_largest_holes(holes);
  co_return holes;
}

Task<Result<Buffer>> StoredBytes::read(size_t max) {
  const Holes& holes = image_.holes;
  while (next_hole_ < holes.size() && holes[next_hole_].offset == offset_)
    offset_ = holes[next_hole_++].end();
  const bool is_sealed = !image_.customer_segments.empty();
  uint64_t end = is_sealed ? image_.data_bytes() : image_.length;
  if (next_hole_ < holes.size()) end = holes[next_hole_].offset;
  if (offset_ >= end || image_.type != metadata::FileType::kRegular) co_return Buffer();
  const uint64_t length = std::min<uint64_t>(max, end - offset_);
  const uint64_t offset = std::exchange(offset_, offset_ + length);
  if (is_sealed) {
    CO_TRY(location, co_await client_.locate(file_, 0));
    location.plain_length.reset();
    location.segments.clear();
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await client_.get("/", sink,
                                     {.offset = offset, .length = length, .location = location}));
    co_return Buffer::take(std::move(sink.bytes));
  }
  if (!opened_) {
    CO_TRY(opened, co_await client_.open("/", {.file = file_}));
    opened_ = std::move(opened);
  }
  co_return co_await opened_->read(offset, length);
}

}  // namespace dogfs::procedures
