#include "sim/check/snapshots/byte_origins.h"

#include <algorithm>

#include "core/namespace/rules/rewriting/moves.h"

namespace dogfs::sim {

void ByteOrigins::follow(const metadata::MoveBytes& move) {
  for (metadata::MovedRange range : move.ranges) {
    if (!range.from) range.from = BlockId(range.fingerprint);
    copies_[move.block].push_back(range);
    files_.insert(range.file.file);
  }
}

std::vector<metadata::Extent> ByteOrigins::trace(
    metadata::FileHandle file, std::string_view content,
    const std::vector<metadata::Extent>& extents) const {
  std::vector<metadata::Extent> out;
  if (!content.empty())
    out.push_back({0, content.size(), BlockId(inline_fingerprint(file, content)), 0});
  for (const metadata::Extent& extent : extents) trace_into(extent, out);
  return out;
}

void ByteOrigins::trace_into(metadata::Extent extent, std::vector<metadata::Extent>& out) const {
  for (const auto copies = copies_.find(extent.block); copies != copies_.end();) {
    const auto copy = std::ranges::find_if(copies->second, [&](const auto& range) {
      return range.to_offset <= extent.block_offset &&
             extent.block_offset < range.to_offset + range.length;
    });
    if (copy == copies->second.end()) break;
    const uint64_t skipped = extent.block_offset - copy->to_offset;
    const uint64_t length = std::min(extent.length, copy->length - skipped);
    trace_into({extent.file_offset, length, copy->from, copy->offset + skipped}, out);
    if (length == extent.length) return;
    extent = {extent.file_offset + length, extent.length - length, extent.block,
              extent.block_offset + length};
  }
  if (!out.empty() && out.back().block == extent.block &&
      out.back().block_offset + out.back().length == extent.block_offset &&
      out.back().file_offset + out.back().length == extent.file_offset)
    out.back().length += extent.length;
  else
    out.push_back(extent);
}

}  // namespace dogfs::sim
