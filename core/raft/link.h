#pragma once
// Link: a host's measurements of the network to another server, and how much a leader may send over
// it (README.md, "Timeouts" and "Narrow links"). A plain value; times are whole ticks. No rule of
// safety depends on a link.

#include <cstddef>
#include <cstdint>
#include <map>

#include "core/base/ids.h"

namespace dogfs::raft {

// The default of Options::memory_ticks.
inline constexpr uint64_t kMemoryTicks = 300;

struct Link {
  uint64_t distance = 0;    // the shortest round trip
  uint64_t round_trip = 0;  // the recent round trip, including queueing
  size_t append_bytes = SIZE_MAX;
  size_t bytes_in_flight = SIZE_MAX;

  bool operator==(const Link&) const = default;
};

using Links = std::map<NodeId, Link>;

}  // namespace dogfs::raft
