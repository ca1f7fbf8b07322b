#include "nodes/client/read/readahead.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"

namespace dogfs::nodes {
namespace {

// Adjacent reads before readahead starts. Two are common in files that are read by an index.
constexpr uint32_t kReadsOfStream = 3;
constexpr uint64_t kFirstWindowBytes = 128 * limits::kKiB;

}  // namespace

Readahead::Stream& Readahead::slot(InodeId file, uint64_t offset) {
  constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
  return streams_[((file.value * kGoldenRatio + offset) * kGoldenRatio) >> 56];
}

// The window doubles whenever half of it was read.
ec::ByteRange Readahead::after(InodeId file, ec::ByteRange read) {
  Stream stream{.file = file};
  if (Stream& before = slot(file, read.offset); before.file == file && before.next == read.offset)
    stream = std::exchange(before, {});
  stream.next = read.end();
  stream.fetched_to = std::max(stream.fetched_to, read.end());
  stream.reads = std::min(stream.reads + 1, kReadsOfStream);
  stream.window = std::min(stream.window, window_max_);
  ec::ByteRange ahead;
  if (stream.reads == kReadsOfStream && stream.fetched_to - read.end() <= stream.window / 2) {
    stream.window =
        std::min(std::max({2 * stream.window, 2 * read.length, kFirstWindowBytes}), window_max_);
    ahead = {stream.fetched_to, read.end() + stream.window - stream.fetched_to};
    stream.fetched_to = ahead.end();
  }
  slot(file, stream.next) = stream;
  return ahead;
}

}  // namespace dogfs::nodes
