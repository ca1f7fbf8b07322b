#pragma once
// Rewriter: runs a chunk server's background rewrites (core/namespace/rules/rewriting/README.md).
// It re-encodes several blocks at a time under the repair rate limit, and runs one compaction at a
// time under a separate limit. The leader reassigns failed tasks. Owned by the chunk node, which
// runs run().

#include <cstdint>
#include <deque>
#include <set>

#include "core/base/limits.h"
#include "core/env/event.h"
#include "core/proto/cluster_codec.h"
#include "nodes/chunk/repair_pace.h"
#include "nodes/chunk/rewriting/block_copier.h"

namespace dogfs::nodes {

class HeartbeatTrigger;
class Rebuilder;

struct RewriterOptions {
  uint64_t bytes_per_second = 8 * limits::kMiB;  // the rate limit for moving bytes
};

class Rewriter {
 public:
  struct Parts {
    Env& env;
    BlockCopier& copier;
    Rebuilder& rebuilder;
    const ClientActivity& clients;
    HeartbeatTrigger& trigger;
    RewriterOptions options;
  };
  explicit Rewriter(const Parts& parts);

  Task<> run();
  // Drops the task if too many wait.
  void add(metadata::RewriteTask task);
  // The ids of the tasks that wait or run.
  const std::set<uint64_t>& unfinished() const { return unfinished_; }
  proto::CompactionReport moved() const { return moved_; }

 private:
  using Lane = std::deque<metadata::RewriteTask>;

  Task<> drain_queue(Lane& lane);
  Task<Result<void>> perform(metadata::RewriteTask task);
  Task<Result<void>> recode(BlockId id);
  Task<Result<Buffer>> read_paced(BlockCopier::Read read, uint64_t offset, size_t length);

  const Parts parts_;
  RepairPace move_pace_;
  Lane recodings_;
  Lane moves_;
  std::set<uint64_t> unfinished_;
  Event changed_;
  proto::CompactionReport moved_;
};

}  // namespace dogfs::nodes
