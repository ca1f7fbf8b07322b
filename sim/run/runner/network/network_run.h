#pragma once
// The simulator's side of `dogfs bench network`: one piece of work by a client behind a link, on a
// new secure cluster with the product's defaults. Gateway and mount run beside the client.

#include <cstdint>
#include <string>

#include "core/base/error.h"
#include "core/base/time.h"

namespace dogfs::sim {

// The workloads of the benchmark. Native transfers and the stat include connection setup, as a
// command does. Gateway, mount and the small (64 KiB) transfers start with open connections.
enum class NetworkWork : uint8_t {
  kPlainTcp,
  kGet,
  kPut,
  kGetPhotos,
  kPutPhotos,
  kS3Get,
  kS3Put,
  kMountRead,
  kMountWrite,
  kFreshStat,
  kSmallGet,
  kSmallPut
};

struct NetworkRun {
  uint64_t bytes_per_second = 0;  // the client link's rate in each direction, with headers
  Duration round_trip{};
  Duration queue = 100ms;
  uint64_t large_bytes = 0;
  uint32_t photos = 0;
  uint64_t photo_bytes = 0;
  uint32_t chunk_servers = 3;
  std::string policy = "rs-2-1";
};

struct NetworkMeasurement {
  Duration time{};
  uint64_t bytes_sent = 0;  // sent by the client, excluding packet headers
  uint64_t bytes_received = 0;
};

// Returns kInvalid for an unknown storage policy, and kUnavailable if the work failed.
Result<NetworkMeasurement> simulate_network(const NetworkRun& run, NetworkWork work);

}  // namespace dogfs::sim
