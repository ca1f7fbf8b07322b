#pragma once
// ReadPath: what all reads of one Client share: its batched requests to chunk servers, the readers
// of blocks, the cache, the streams of readahead and the recent locations of names. Owned by the
// Client; one thread.

#include <utility>

#include "core/env/nursery.h"
#include "nodes/client/api/options.h"
#include "nodes/client/lease/lease.h"
#include "nodes/client/read/block_readers.h"
#include "nodes/client/read/cell_cache.h"
#include "nodes/client/read/readahead.h"
#include "nodes/client/read/recent_locations.h"
#include "nodes/transport/append_sealer.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/shard_reads.h"

namespace dogfs::nodes {

struct ReadPath {
  ReadPath(const AppendSealer::Parts& parts, ServerHealth& health, const ClientOptions& settings)
      : calls(parts),
        env(parts.env),
        options(settings),
        shards(env, parts.rpc),
        readers({env, shards, health, options.read_hedge, options.read_limit},
                parts.calls.chunk_servers()),
        cache(env, options.cache_bytes, options.cache_repeats, counts),
        readahead(options.read_ahead) {}

  // Runs a task that no call waits for, as long as Client::run() does.
  void in_background(Task<> task) const {
    if (background != nullptr) background->spawn(std::move(task));
  }

  LeaseParts leases(const Session& session) const {
    return {env, session, background, options.renew_every};
  }

  // The bytes to fetch ahead of a sink: ClientOptions::read_ahead, or more on a long, fast link.
  uint64_t readahead_bytes();

  // Prefetches from the file's last known blocks, before the leader is asked for the current
  // blocks. If they are unchanged, the read finds its bytes in the cache.
  void prefetch_likely_range(PlacesName name, metadata::WantedBytes wanted, uint64_t trace);

  const AppendSealer::Parts calls;
  Env& env;
  const ClientOptions& options;
  ReadCounts counts;
  ShardReads shards;
  BlockReaders readers;
  CellCache cache;
  Readahead readahead;
  RecentLocations last_places;
  Nursery* background = nullptr;
};

}  // namespace dogfs::nodes
