#pragma once
// Rebuilder: repairs and moves the shards of blocks on a chunk server. It reads any k verified
// shards, decodes only the missing shards, and stores each where the leader said (the first here).
// It then proposes CommitRepair, which applies only if the block's row is still the same. A shard
// that only has to move is copied (shard_copier.h), and rebuilt if the copy fails. The Rebuilder
// never deletes a shard: the leader finds orphans and orders their deletion.
//
// A shard without a checksum in the row is computed twice before the commit, from a different set
// of sources if possible. A block with fewer than k intact shards is salvaged from the intact cells
// of its damaged shards (README.md).
//
// Tasks come from the leader in replies to heartbeats, and a server that runs low on tasks sends a
// heartbeat at once. A task is harmless if it fails, is interrupted, is late, or runs on two
// servers. Owned by the chunk node, which runs run(); one thread, several blocks at a time.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/limits.h"
#include "core/base/metrics.h"
#include "core/chunk/shard_file.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/api/queries.h"
#include "nodes/chunk/repair_pace.h"
#include "nodes/transport/block_reader.h"
#include "nodes/transport/block_writer.h"
#include "nodes/transport/server_health.h"
#include "nodes/transport/shard_reads.h"

namespace dogfs {
class Nursery;
}

namespace dogfs::chunk {
class Disks;
}

namespace dogfs::nodes {

class HeartbeatTrigger;
class MetadataCalls;

struct RebuilderOptions {
  size_t at_once = 3;                              // blocks repaired concurrently
  uint64_t bytes_per_second = 800 * limits::kMiB;  // block bytes, shared by all repairs
};

class Rebuilder {
 public:
  struct Parts {
    Env& env;
    rpc::Client& rpc;
    MetadataCalls& metadata;
    ClusterId cluster;
    const ClientActivity& clients;
    chunk::Disks& disks;
    HeartbeatTrigger& trigger;
    RebuilderOptions options;
  };
  explicit Rebuilder(const Parts& parts);

  Task<> run();
  // Drops the task if its block is already queued or in progress, or the queue is full.
  void add(metadata::RepairTask task);
  // Whether this server has tasks or just finished one, so that the leader may have more.
  bool expects_more() const;
  // The blocks that are queued or in progress. The leader hands them to no other server.
  std::vector<BlockId> unfinished() const;
  // Blocks that have a stripe with too few intact cells, and are not yet reported to the leader.
  std::vector<BlockId> unsalvageable() const;
  void reported(const std::vector<BlockId>& blocks);
  // Why the last repair failed; empty when it succeeded.
  const std::string& last_failure() const { return last_failure_; }
  void describe(Metrics& metrics) const;
  // The rate limit for all repairs and moves of this server.
  RepairPace& pace() { return pace_; }
  Task<chunk::ShardOrigin> origin_of(metadata::LocatedBlock block);

 private:
  struct Work;
  using Consume =
      std::function<Task<Result<void>>(std::vector<Buffer> shards, uint64_t block_bytes)>;

  void update_pace();
  Task<> drain_queue();
  Task<Result<void>> perform(metadata::RepairTask task);
  Task<bool> copy_all(Work& work);
  Task<> rebuild_guarded(Nursery& children, Work& work, Result<void>& rebuilt);
  Task<Result<void>> rebuild(Nursery& children, Work& work);
  Task<Result<void>> decode_all(metadata::LocatedBlock sources, std::vector<uint32_t> shards,
                                Consume consume);
  Task<> decode_beside(Nursery& children, std::shared_ptr<BlockReader> reader,
                       std::vector<uint32_t> shards, Consume consume, Result<void>& decoded);
  Task<Result<void>> decode_batches(Nursery& children, std::shared_ptr<BlockReader> reader,
                                    std::vector<uint32_t> shards, Consume consume);
  void note_failure(const Work& work, const Error& error);
  Task<Result<void>> verify_rebuilt(Work& work);
  Task<Result<std::map<uint32_t, uint32_t>>> recompute_shards(Work& work,
                                                              metadata::LocatedBlock sources);
  Task<Result<void>> commit(Work& work);

  const Parts parts_;
  ServerHealth health_;
  ShardReads reads_{parts_.env, parts_.rpc};
  uint64_t copied_bytes_ = 0;
  std::deque<metadata::RepairTask> tasks_;
  std::set<BlockId> under_way_;
  std::set<BlockId> unsalvageable_;
  std::string last_failure_;
  size_t urgent_in_flight_ = 0;
  std::optional<Instant> last_done_;
  RepairPace pace_;
  Event changed_;
};

}  // namespace dogfs::nodes
