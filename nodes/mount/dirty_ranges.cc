#include "nodes/mount/dirty_ranges.h"

#include <algorithm>

namespace dogfs::mount {
namespace {

uint64_t end_of(const std::pair<const uint64_t, Buffer>& piece) {
  return piece.first + piece.second.size();
}

}  // namespace

DirtyRanges::Pieces::const_iterator DirtyRanges::first_reaching(uint64_t offset) const {
  const auto at = pieces_.lower_bound(offset);
  return at != pieces_.begin() && end_of(*std::prev(at)) >= offset ? std::prev(at) : at;
}

void DirtyRanges::write(uint64_t offset, Buffer bytes) {
  if (bytes.empty()) return;
  const uint64_t end = offset + bytes.size();
  Pieces kept{{offset, std::move(bytes)}};
  std::optional<uint64_t> reached;
  ++range_count_;
  for (auto at = first_reaching(offset); at != pieces_.end() && at->first <= end;
       at = pieces_.erase(at)) {
    const auto& [begin, old] = *at;
    if (reached != begin) --range_count_;  // another range that the new bytes touch
    reached = end_of(*at);
    if (begin < offset) kept.emplace(begin, old.slice(0, offset - begin));
    if (*reached > end) kept.emplace(end, old.suffix(end - begin));
  }
  pieces_.merge(kept);
}

uint64_t DirtyRanges::end() const { return pieces_.empty() ? 0 : end_of(*pieces_.rbegin()); }

std::vector<metadata::FileRange> DirtyRanges::ranges() const {
  std::vector<metadata::FileRange> out;
  for (const auto& [offset, bytes] : pieces_) {
    if (out.empty() || out.back().end() != offset) out.push_back({offset, 0});
    out.back().length += bytes.size();
  }
  return out;
}

std::vector<Buffer> DirtyRanges::buffers() const {
  std::vector<Buffer> out;
  out.reserve(pieces_.size());
  for (const auto& [offset, bytes] : pieces_) out.push_back(bytes);
  return out;
}

void DirtyRanges::copy_to(DirtyRanges& other, metadata::FileRange range) const {
  for (auto at = first_reaching(range.offset); at != pieces_.end() && at->first < range.end();
       ++at) {
    const uint64_t begin = std::max(at->first, range.offset);
    other.write(begin,
                at->second.slice(begin - at->first, std::min(end_of(*at), range.end()) - begin));
  }
}

void DirtyRanges::overlay_onto(std::span<uint8_t> memory, uint64_t offset) const {
  DirtyRanges within;
  copy_to(within, {offset, memory.size()});
  for (const auto& [begin, bytes] : within.pieces_)
    std::ranges::copy(bytes.view(), memory.subspan(begin - offset).begin());
}

}  // namespace dogfs::mount
