#pragma once
// The call by which a metadata group's leader asks all groups who uses its blocks and spans. It
// travels inside a request about tree snapshots, from cluster version 19 on.

#include <cstdint>
#include <vector>

#include "core/namespace/api/snapshots/block_users.h"
#include "core/proto/messages.h"

namespace dogfs::proto {

struct SnapshotUsersRequest {
  uint64_t snapshots_digest = 0;  // a group that knows other snapshots refuses to count blocks
  std::vector<metadata::BlockUsersQuestion> blocks = {};
  std::vector<metadata::FileHandle> spans = {};
  void describe(auto& fields) {
    fields(1, "snapshots_digest", snapshots_digest);
    fields(2, "blocks", blocks, kAnyCount);
    fields(3, "spans", spans, kAnyCount);
  }
  bool operator==(const SnapshotUsersRequest&) const = default;
};

// Each list answers the first questions of its kind, and at least one question.
struct SnapshotUsersReply {
  std::vector<metadata::BlockUsersAnswer> blocks = {};
  std::vector<metadata::SpanParents> spans = {};
  void describe(auto& fields) {
    fields(1, "blocks", blocks, kAnyCount);
    fields(2, "spans", spans, kAnyCount);
  }
  bool operator==(const SnapshotUsersReply&) const = default;
};

}  // namespace dogfs::proto
