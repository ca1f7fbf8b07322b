#pragma once
// ReadPath: what all reads of one Client share: its frames to chunk servers, the readers of blocks,
// the cache and the streams of readahead. Owned by the Client; one thread.

#include <utility>

#include "core/env/nursery.h"
#include "nodes/client/block_readers.h"
#include "nodes/client/cell_cache.h"
#include "nodes/client/client.h"
#include "nodes/client/readahead.h"
#include "nodes/transport/append_sealer.h"
#include "nodes/transport/shard_reads.h"

namespace dogfs::nodes {

struct ReadPath {
  ReadPath(const AppendSealer::Parts& parts, ServerHealth& health, const ClientOptions& settings)
      : calls(parts),
        env(parts.env),
        options(settings),
        shards(env, parts.rpc),
        readers({env, shards, health, options.read_hedge, options.read_limit}),
        cache(env, options.cache_bytes, options.cache_repeats, counts),
        readahead(options.read_ahead) {}

  // Runs a task that no call waits for, as long as Client::run() does.
  void in_background(Task<> task) const {
    if (background != nullptr) background->spawn(std::move(task));
  }

  const AppendSealer::Parts calls;
  Env& env;
  const ClientOptions& options;
  ReadCounts counts;
  ShardReads shards;
  BlockReaders readers;
  CellCache cache;
  Readahead readahead;
  Nursery* background = nullptr;
};

}  // namespace dogfs::nodes
