#pragma once
// ReadCounts: what the reads of a Client were spared so far, by readahead, by the cache and by
// shared frames. A plain value, for metrics and tests.

#include <cstdint>

namespace dogfs::nodes {

struct ReadCounts {
  uint64_t ahead_bytes = 0;     // that were there, or under way, when a read asked for them
  uint64_t repeated_bytes = 0;  // that were kept from an earlier read
  uint64_t cached_bytes = 0;    // in the cache now
  uint64_t shared_reads = 0;    // of shards, that travelled in the frame of another read
  uint64_t relocations = 0;     // questions for places that were known, and failed
};

}  // namespace dogfs::nodes
