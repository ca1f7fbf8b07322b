#pragma once
// LinkEstimate: a Client's measurements of the network between it and one server. Time limits,
// windows, batches, hedges and the election timeout all derive from it. Zero means not measured,
// or forgotten (peer_wait.h).

#include <cstdint>

#include "core/base/time.h"

namespace dogfs::rpc {

struct LinkEstimate {
  // The round trip of the last few pings, including queueing. A single slow ping is ignored.
  Duration round_trip{};
  // The shortest round trip of about the last minute, which excludes queueing.
  Duration round_trip_min{};
  // Bytes a second while long frames were crossing this connection, as their receiver measured.
  uint64_t send_rate = 0;
  uint64_t receive_rate = 0;
  Duration slow_answer{};              // the longest that an answer took lately, as callers noted
  Instant heard = Instant::min();      // when a byte last came from the server
  Instant delivered = Instant::min();  // when the server last reported that bytes keep arriving
  uint64_t received_bytes = 0;         // total since the first connection, including partial frames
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
