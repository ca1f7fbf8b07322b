#pragma once
// Pattern: bytes that can be made and checked at next to no cost, so that a benchmark measures the
// store. PatternSource gives a number of them; PatternSink says whether they came back.

#include "nodes/client/byte_stream.h"

namespace dogfs::tool {

// Test data: a few MiB of random bytes, repeated endlessly.
class Pattern {
 public:
  Pattern();
  // Returns up to `max` bytes of the test data, starting at `offset`.
  Buffer at(uint64_t offset, size_t max) const;

 private:
  Buffer noise_;
};

class PatternSource final : public nodes::ByteSource {
 public:
  PatternSource(const Pattern& pattern, uint64_t size) : pattern_(pattern), size_(size) {}
  Task<Result<Buffer>> read(size_t max) override;

 private:
  const Pattern& pattern_;
  uint64_t size_;
  uint64_t offset_ = 0;
};

class PatternSink final : public nodes::ByteSink {
 public:
  // Expects the pattern from offset `begin` on.
  PatternSink(const Pattern& pattern, uint64_t begin)
      : pattern_(pattern), begin_(begin), offset_(begin) {}
  // Fails with kCorrupt if the bytes differ from the pattern. Checks a sample of every page.
  Task<Result<void>> write(Buffer bytes) override;
  uint64_t size() const { return offset_ - begin_; }

 private:
  const Pattern& pattern_;
  const uint64_t begin_;
  uint64_t offset_;
};

}  // namespace dogfs::tool
