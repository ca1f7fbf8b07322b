#include "nodes/mount/dirty_ranges.h"

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/random.h"

#include "tests/doctest.h"

namespace dogfs::mount {
namespace {

constexpr char kCleanByte = '.';

// Checks `dirty` against `model`, the file's bytes with kCleanByte where nothing was written.
void check_dirty_like(const DirtyRanges& dirty, const std::string& model) {
  std::vector<metadata::FileRange> ranges;
  for (size_t at = model.find_first_not_of(kCleanByte); at != std::string::npos;
       at = model.find_first_not_of(kCleanByte, ranges.back().end()))
    ranges.push_back({at, std::min(model.find(kCleanByte, at), model.size()) - at});
  REQUIRE((dirty.ranges() == ranges));
  REQUIRE_EQ(dirty.range_count(), ranges.size());
  REQUIRE_EQ(dirty.empty(), ranges.empty());
  REQUIRE_EQ(dirty.end(), ranges.empty() ? 0 : ranges.back().end());
  std::string bytes = model;
  std::erase(bytes, kCleanByte);
  REQUIRE_EQ(std::string(as_text(Buffer::join(dirty.buffers()).view())), bytes);
}

TEST_CASE("dirty ranges hold, copy and paint the last write of each byte") {
  constexpr uint64_t kLength = 60;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    const auto any_range = [&](uint64_t length_max) {
      const uint64_t offset = random.below(kLength);
      return metadata::FileRange{offset, random.below(std::min(length_max, kLength - offset) + 1)};
    };
    DirtyRanges dirty;
    std::string model(kLength, kCleanByte);
    for (int step = 0; step < 25; ++step) {
      const metadata::FileRange written = any_range(random.chance(1, 6) ? kLength : 5);
      std::string bytes(written.length, ' ');
      for (char& byte : bytes) byte = static_cast<char>('a' + random.below(26));
      dirty.write(written.offset, Buffer::copy(std::string_view(bytes)));
      model.replace(written.offset, written.length, bytes);
      check_dirty_like(dirty, model);

      const metadata::FileRange part = any_range(kLength);
      const std::string expected = model.substr(part.offset, part.length);
      std::vector<uint8_t> memory(part.length, kCleanByte);
      dirty.overlay_onto(memory, part.offset);
      REQUIRE_EQ(std::string(memory.begin(), memory.end()), expected);
      DirtyRanges copy;
      dirty.copy_to(copy, part);
      check_dirty_like(copy, std::string(part.offset, kCleanByte) + expected);
    }
  }
}

}  // namespace
}  // namespace dogfs::mount
