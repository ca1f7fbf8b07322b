#pragma once
// Simulates a large cluster that loses a whole zone: all its blocks are placed and repaired by the
// very code that the leader runs, one after the other; their bytes are only counted. So a cluster
// of a hundred servers and a million blocks takes seconds.

#include <cstdint>
#include <vector>

#include "core/placement/policy.h"

namespace dogfs::sim {

struct ZoneLossShape {
  uint32_t servers = 100;
  uint32_t zones = 10;
  uint64_t blocks = 1'000'000;
  placement::Policy policy;
  uint64_t block_bytes = 64 << 20;
  uint64_t seed = 1;
};

struct ZoneLoss {
  uint64_t blocks_hit = 0;
  uint64_t blocks_lost = 0;
  uint64_t blocks_lacking = 0;  // blocks that still lack shards or spread after the repair
  uint64_t shards_rebuilt = 0;
  std::vector<uint64_t> repair_bytes;  // bytes read and written by each surviving server
  uint64_t mean_bytes() const;
  // The busiest server's repair bytes, in percent of the mean.
  uint64_t busiest_percent() const;
};

// Requires at least two zones, and as many surviving servers as a block has shards.
ZoneLoss lose_zone(const ZoneLossShape& shape);

}  // namespace dogfs::sim
