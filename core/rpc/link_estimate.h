#pragma once
// LinkEstimate: what a Client has measured of the network between it and one server. Time limits,
// windows, batches, hedges and the election timeout all derive from it. A zero is not measured yet.

#include <cstdint>

#include "core/base/time.h"

namespace dogfs::rpc {

struct LinkEstimate {
  // Of the last few pings, with the time that they spent in queues. One slow ping does not count.
  Duration round_trip{};
  // The shortest of about the last minute: the distance alone.
  Duration round_trip_min{};
  // Bytes a second while long frames were crossing this connection, as their receiver measured.
  uint64_t send_rate = 0;
  uint64_t receive_rate = 0;
  Instant heard = Instant::min();      // when a byte last came from the server
  Instant delivered = Instant::min();  // when the server last reported that bytes keep arriving
  uint64_t received_bytes = 0;         // since the first connection, of unfinished frames too
  Instant congested = Instant::min();  // when replies last kept the connection busy for a while
  Instant connected = Instant::min();  // when the last handshake ended
  bool local = false;                  // the server is on this machine
};

// How long a connection of this rate may stall on a full link; zero for an unknown rate. TLS
// hands over only whole records, and a lost packet holds up all bytes behind it until TCP repeats
// it.
Duration stall_allowance(uint64_t rate);
// From this round trip on, a link is not a local network, and may be narrow or full.
inline constexpr Duration kWideAreaRoundTrip = 25ms;

}  // namespace dogfs::rpc
