#include "nodes/client/read/recent_locations.h"

#include <algorithm>
#include <ranges>

#include "core/base/digest.h"
#include "core/base/limits.h"

namespace dogfs::nodes {
namespace {

// The longest speculative read. Longer reads are bandwidth-bound, so a miss would double the cost.
constexpr uint64_t kGuessedBytesMax = limits::kMiB;
// How long a location is reused. Far below the grace of replaced blocks, and a capability's life.
constexpr Duration kGuessedWithin = 10s;
constexpr size_t kRememberedPlacesMax = 1024;  // extents and segments; about 1.5 KiB each
constexpr size_t kRememberedOfAnswerMax = 8;

// The last entry that begins at or before the offset; null if there is none.
template <class T>
const T* entry_starting_by(const std::map<uint64_t, T>& by_offset, uint64_t offset) {
  const auto behind = by_offset.upper_bound(offset);
  return behind == by_offset.begin() ? nullptr : &std::prev(behind)->second;
}

}  // namespace

PlacesName location_cache_key(std::string_view path) {
  return PlacesName{Digest().add(path).value()};
}

PlacesName location_cache_key(std::string_view bucket, std::string_view key,
                              std::string_view version) {
  return PlacesName{Digest().add(bucket).add(key).add(version).value()};
}

PlacesName location_cache_key(metadata::FileHandle file) {
  return PlacesName{Digest().add(file.home.value).add(file.file.value).value()};
}

void RecentLocations::remember(PlacesName name, const metadata::FileLocation& location,
                               Instant now) {
  if (location.blocks.empty() || location.in_pieces) return forget(name);
  const auto [found, is_new] = files_.try_emplace(name);
  File& file = found->second;
  if (is_new) file.place = order_.insert(order_.end(), name);
  order_.splice(order_.end(), order_, file.place);
  size_ -= file.size();
  file.keeps_changing =
      !is_new && (file.handle != location.file || file.contents != location.contents);
  if (file.keeps_changing) {
    file.extents.clear();
    file.segments.clear();
  }
  file.learn(location, now);
  size_ += file.size();
  while (size_ > kRememberedPlacesMax) forget(order_.front());
}

void RecentLocations::File::learn(const metadata::FileLocation& location, Instant now) {
  handle = location.file;
  contents = location.contents;
  plain_length = location.plain_length.value_or(location.length);
  for (const auto& block : location.blocks | std::views::take(kRememberedOfAnswerMax))
    extents[block.file_offset] = {block, now};
  for (const auto& located : location.segments | std::views::take(kRememberedOfAnswerMax))
    segments[located.offset] = {
        .segment = {.length = located.segment.length, .written = located.segment.written},
        .offset = located.offset,
        .stored_offset = located.stored_offset};
}

void RecentLocations::forget(PlacesName name) {
  const auto found = files_.find(name);
  if (found == files_.end()) return;
  size_ -= found->second.size();
  order_.erase(found->second.place);
  files_.erase(found);
}

// Maps a plaintext range to stored offsets. The result is empty if an encrypted segment is unknown.
ec::ByteRange RecentLocations::File::stored_range_of(ec::ByteRange plain) const {
  if (segments.empty()) return plain;
  const auto* first = entry_starting_by(segments, plain.offset);
  const auto* last = entry_starting_by(segments, plain.end() - 1);
  if (first == nullptr || plain.offset - first->offset >= first->segment.length ||
      plain.end() - last->offset > last->segment.length)
    return {};
  const metadata::SegmentSlice slice{.start = plain.offset - first->offset};
  const uint64_t begin = first->stored_offset + slice.stored_begin();
  const uint64_t end =
      last->stored_offset + last->segment.stored_through(plain.end() - last->offset);
  return {begin, end - begin};
}

std::vector<RecentLocations::KnownRange> RecentLocations::find(PlacesName name,
                                                               metadata::WantedBytes wanted,
                                                               Instant now) const {
  const auto found = files_.find(name);
  if (found == files_.end() || found->second.keeps_changing) return {};
  const File& file = found->second;
  const uint64_t begin = wanted.at_end
                             ? file.plain_length - std::min(wanted.length, file.plain_length)
                             : std::min(wanted.offset, file.plain_length);
  const ec::ByteRange plain{begin, std::min(wanted.length, file.plain_length - begin)};
  if (plain.empty() || plain.length > kGuessedBytesMax) return {};
  const ec::ByteRange stored = file.stored_range_of(plain);
  std::vector<KnownRange> data_ranges;
  for (uint64_t offset = stored.offset; offset < stored.end();) {
    const KnownExtent* extent = entry_starting_by(file.extents, offset);
    if (extent == nullptr || now - extent->when > kGuessedWithin) break;
    const uint64_t skipped = offset - extent->file_offset;
    if (skipped >= extent->length) break;
    const uint64_t length = std::min(extent->length - skipped, stored.end() - offset);
    data_ranges.push_back({extent, {extent->block_offset + skipped, length}});
    offset += length;
  }
  return data_ranges;
}

}  // namespace dogfs::nodes
