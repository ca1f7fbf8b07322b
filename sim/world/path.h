#pragma once
// Path: the route of packets from one host to another. A packet waits in each queue of the path in
// turn, and then travels for the path's latency. Owned by the Fabric, and never moved.

#include <cstddef>
#include <cstdint>
#include <memory>

#include <boost/container/small_vector.hpp>

#include "core/base/time.h"
#include "sim/world/link_impairment.h"

namespace dogfs::sim {

// A host's own link, which all its connections share. Rates include the headers of packets.
struct HostLink {
  uint64_t up_bytes_per_second = 0;    // 0: no limit
  uint64_t down_bytes_per_second = 0;  // 0: no limit
  Duration latency{};                  // added in each direction
  Duration queue = kUsualQueue;
};

// The queues and the latency of one host's link.
struct HostPort {
  Bottleneck up;
  Bottleneck down;
  Duration latency{};
};

// Counts the TCP payload on a path, without headers and retransmissions.
struct PathTraffic {
  uint64_t bytes_sent = 0;  // bytes that sockets accepted for sending
  uint64_t bytes_arrived = 0;
  uint64_t starved_segments = 0;  // those that have timed out four times, which takes three seconds
};

struct Path {
  using Queues = boost::container::small_vector<Bottleneck*, 4>;

  // Whether the path's bandwidth or latency makes a congestion window matter.
  bool needs_window() const;
  Queues queues() const;
  // The one-way latency, excluding `extra` and queueing delay.
  Duration latency() const { return distance + from->latency + to->latency; }
  // How long a packet that leaves now waits behind others.
  Duration backlog(Instant now) const;
  // Whether a fault blocks, delays, narrows or spoils the path.
  bool is_impaired() const;
  // Whether the first packet of a write of `bytes` exceeds the path's MTU.
  bool drops_for_size(size_t bytes) const;

  HostPort* from = nullptr;
  HostPort* to = nullptr;
  Duration distance{};
  std::shared_ptr<Bottleneck> trunk;
  bool blocked = false;
  Duration extra{};
  LinkImpairment trouble;
  uint64_t resets = 0;  // of its connections, by a fault
  PathTraffic traffic;
};

}  // namespace dogfs::sim
