#pragma once
// Path: the route of packets from one host to another. A packet waits in each queue of the path in
// turn, and then travels for the path's latency. Owned by the Fabric, and never moved.

#include <cstddef>
#include <cstdint>
#include <memory>

#include <boost/container/small_vector.hpp>

#include "core/base/time.h"
#include "sim/world/link_trouble.h"

namespace dogfs::sim {

// A host's own link, which all its connections share. Rates include the headers of packets.
struct HostLink {
  uint64_t up_bytes_per_second = 0;    // 0: no limit
  uint64_t down_bytes_per_second = 0;  // likewise
  Duration latency{};                  // each way
  Duration queue = kUsualQueue;
};

// The state of such a link.
struct HostPort {
  Bottleneck up;
  Bottleneck down;
  Duration latency{};
};

// Bytes of streams, without headers and retransmissions.
struct PathTraffic {
  uint64_t bytes_sent = 0;  // taken by sockets
  uint64_t bytes_arrived = 0;
};

struct Path {
  using Queues = boost::container::small_vector<Bottleneck*, 4>;

  // Whether it is narrow or long enough for a congestion window to matter.
  bool needs_window() const;
  Queues queues() const;
  // Without `extra`, and without the wait in queues.
  Duration latency() const { return distance + from->latency + to->latency; }
  // How long a packet that leaves now waits behind others.
  Duration backlog(Instant now) const;
  // Whether the first packet of so many bytes of a stream is too long to pass.
  bool drops_for_size(size_t bytes) const;

  HostPort* from = nullptr;
  HostPort* to = nullptr;
  Duration distance{};
  std::shared_ptr<Bottleneck> trunk;
  bool blocked = false;
  Duration extra{};
  LinkTrouble trouble;
  PathTraffic traffic;
};

}  // namespace dogfs::sim
