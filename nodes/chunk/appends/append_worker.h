#pragma once
// AppendWorker: what a chunk server does with append blocks after their life: it seals those that
// are in doubt, and converts sealed ones to their file's policy. Tasks come from its own primaries
// and from the metadata leader, by heartbeats; each is harmless when done twice or by two. Owned by
// the chunk node, which runs run(); one thread. One task at a time, at most kAppendTasksMax wait.

#include <deque>
#include <vector>

#include "core/base/error.h"
#include "core/chunk/append_disks.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/api/queries.h"
#include "nodes/transport/append_sealer.h"

namespace dogfs::nodes {

class BlockCopier;

class AppendWorker {
 public:
  struct Parts {
    Env& env;
    rpc::Client& rpc;
    MetadataCalls& metadata;
    chunk::AppendDisks& logs;
    BlockCopier& copier;
  };
  explicit AppendWorker(const Parts& parts);

  Task<> run();
  // Dropped when it waits already, or too many do.
  void add(metadata::AppendTask task);
  // The blocks that are queued or under way.
  std::vector<BlockId> unfinished() const;

 private:
  Task<Result<void>> perform(metadata::AppendTask task);
  Task<Result<void>> convert(metadata::AppendTask task);
  Task<Result<Buffer>> read(metadata::AppendLog log, uint64_t offset, size_t length);

  const Parts parts_;
  AppendSealer sealer_;
  std::deque<metadata::AppendTask> tasks_;
  Event changed_;
};

}  // namespace dogfs::nodes
