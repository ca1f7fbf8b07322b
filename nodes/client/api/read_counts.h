#pragma once
// ReadCounts: the work that a Client's reads have saved so far by readahead, by the cache and by
// shared frames. A plain value, for metrics and tests.

#include <cstdint>

namespace dogfs::nodes {

struct ReadCounts {
  uint64_t ahead_bytes = 0;     // bytes already prefetched or in flight when a read asked
  uint64_t repeated_bytes = 0;  // bytes served from the cache of earlier reads
  uint64_t cached_bytes = 0;    // bytes in the cache now
  uint64_t shared_reads = 0;    // shard reads that shared a network frame with another read
  uint64_t relocations = 0;     // lookups repeated because a known location failed
};

}  // namespace dogfs::nodes
