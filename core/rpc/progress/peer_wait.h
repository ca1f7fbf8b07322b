#pragma once
// The one rule for how long to wait for a peer, and the two bounds on all that the network adds to
// it (README.md, "The peer detector"). Plain values.

#include <algorithm>
#include <cstdint>

#include "core/base/time.h"
#include "core/rpc/waits.h"

namespace dogfs::rpc {

// A measurement is forgotten this long after the next one was due: three pings.
inline constexpr Duration kPeerMemory = 3 * waits::kPingEvery;
// The most that round trips and stalls together add to any limit.
inline constexpr Duration kNetworkWaitMax = 2 * waits::kStall;

struct Wait {
  Duration limit{};  // on a quick network
  int round_trips = waits::kRoundTrips;

  // Only for a round trip that a detector elsewhere has measured. Otherwise ask Client::wait().
  constexpr Duration over(Duration round_trip, Duration stall = {}) const {
    return std::min(std::max(limit, round_trips * round_trip) + stall, limit + kNetworkWaitMax);
  }
};

// Whether a round trip that was last confirmed `age` ago still counts.
constexpr bool is_remembered(Duration round_trip, Duration age) {
  return age <= round_trip + kPeerMemory;
}

enum class PeerState : uint8_t {
  kAlive,
  kSilent,  // a call and a ping went unanswered; the next call gets a new connection
  kDead,    // there is no connection
};

}  // namespace dogfs::rpc
