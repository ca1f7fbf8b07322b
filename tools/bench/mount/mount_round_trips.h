#pragma once
// The queries and log entries that a mount has sent so far.
// They come from its metrics, which it serves on a port of loopback.

#include <cstdint>

#include "core/base/error.h"

namespace dogfs::tool {

struct MountRoundTrips {
  uint64_t queries = 0;
  uint64_t entries = 0;  // log entries, excluding the entries of uploads
};

Result<MountRoundTrips> round_trips_of_mount(uint16_t port);

}  // namespace dogfs::tool
