#pragma once
// ChecksumUnits: the ranges of a shard that each have a checksum in the shard file. Each cell is
// divided into units, so that a small read verifies only a few bytes. The last unit of a cell may
// be shorter. A plain value.

#include <algorithm>
#include <cstdint>

#include "core/ec/stripe.h"

namespace dogfs::chunk {

struct ChecksumUnits {
  uint32_t cell_bytes = 0;
  uint32_t unit_bytes = 0;  // 0: each cell is a single unit
  uint64_t shard_length = 0;

  uint64_t size() const { return unit_bytes == 0 ? cell_bytes : std::min(unit_bytes, cell_bytes); }
  uint64_t per_cell() const { return (cell_bytes + size() - 1) / size(); }
  uint64_t count() const {
    return shard_length / cell_bytes * per_cell() +
           (shard_length % cell_bytes + size() - 1) / size();
  }
  // Returns the index of the unit that contains byte `offset`.
  uint64_t at(uint64_t offset) const {
    return offset / cell_bytes * per_cell() + offset % cell_bytes / size();
  }
  ec::ByteRange range(uint64_t unit) const {
    const uint64_t cell = unit / per_cell() * cell_bytes;
    const uint64_t begin = cell + unit % per_cell() * size();
    const uint64_t end = std::min({begin + size(), cell + cell_bytes, shard_length});
    return {begin, end - begin};
  }
};

}  // namespace dogfs::chunk
