#pragma once
// The questions and answers by which the leaders of metadata groups find the tree snapshots that
// use a block or an extent-tree row (a span). Plain values.

#include <cstdint>
#include <optional>
#include <vector>

#include "core/namespace/api/inode.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

inline constexpr size_t kBlockUsersMax = size_t{1} << 20;

struct BlockUsersQuestion {
  BlockId block;
  std::vector<FileHandle> files = {};  // the block's present files, if their ranges are wanted
  SnapshotNumber demands_until = 0;    // snapshots up to this number forbid a weaker storage policy
  // Later snapshots forbid this storage policy if they have the block in a stronger directory.
  std::optional<placement::Policy> weakened_to = {};
  void describe(auto& fields) {
    fields(1, "block", block);
    fields(2, "files", files, kBlockUsersMax);
    fields(3, "demands_until", demands_until);
    fields(120, "weakened_to", weakened_to);
  }
  bool operator==(const BlockUsersQuestion&) const = default;
};

struct UsedBlockRange {
  static constexpr SnapshotNumber kPresentFile = 0;
  static constexpr SnapshotNumber kSeveralSnapshots = UINT64_MAX;
  SnapshotNumber user = kPresentFile;
  uint64_t offset = 0;
  uint64_t length = 0;
  void describe(auto& fields) {
    fields(1, "user", user);
    fields(2, "offset", offset);
    fields(3, "length", length);
  }
  auto operator<=>(const UsedBlockRange&) const = default;
};

struct BlockUsersAnswer {
  std::vector<UsedBlockRange> ranges = {};
  bool is_demanded = false;
  void describe(auto& fields) {
    fields(1, "ranges", ranges, kBlockUsersMax);
    fields(2, "is_demanded", is_demanded);
  }
  bool operator==(const BlockUsersAnswer&) const = default;
};

// The files and spans of one metadata group that name a span, now or in a snapshot.
struct SpanParents {
  std::vector<FileHandle> rows = {};
  void describe(auto& fields) { fields(1, "rows", rows, kBlockUsersMax); }
  bool operator==(const SpanParents&) const = default;
};

}  // namespace dogfs::metadata
