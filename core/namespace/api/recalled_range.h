#pragma once
// RecalledRange: stored bytes of a small file, which the leader reads from chunk servers for a
// concatenation (rules/rewriting/README.md). A plain value.

#include <cstdint>
#include <string>

#include "core/base/ids.h"
#include "core/base/limits.h"

namespace dogfs::metadata {

inline constexpr size_t kRecalledRangesMax = limits::kJoinedFilesMax + 1;

struct RecalledRange {
  BlockId block;
  uint64_t offset = 0;
  uint64_t length = 0;
  std::string bytes = {};  // empty until the leader has read them
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "offset", offset);
    fields(3, "length", length);
    fields(4, "bytes", bytes, limits::kInlineBytesMax);
  }
  bool operator==(const RecalledRange&) const = default;
};

}  // namespace dogfs::metadata
