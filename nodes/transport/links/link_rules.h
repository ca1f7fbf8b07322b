#pragma once
// Rules that tell a slow server from a slow network, by the estimates of core/rpc. Readers, writers
// and the primaries of append blocks share them; ../README.md has the cases. Pure functions.
// Rates are in bytes a second.

#include <vector>

#include "core/rpc/link_estimate.h"

namespace dogfs::nodes {

// A transfer that holds its caller up.
struct Straggler {
  uint64_t bytes_left = 0;
  uint64_t rate = 0;
  uint64_t link_rate = 0;  // of all the caller's transfers together, at the same time
};
// The way around a straggler: parity, another replica, a spare server, stand-ins or a later repair.
struct Detour {
  uint64_t bytes = 0;
  uint64_t reached_rate = 0;  // that the caller's link has reached with other servers; 0: unknown
  Duration delay{};           // before its bytes move at that rate
};

// Whether the detour ends sooner. It never does on a full link, which it would only fill further.
bool is_detour_quicker(const Straggler& straggler, const Detour& detour);
// Whether a link that carries `rate` is far below the rate that it has reached, and so is not full.
bool has_spare_capacity(uint64_t rate, uint64_t reached_rate);
// Estimates the rest of a transfer whose connection has `carried` so many bytes since it began. If
// that is more than its length, it waits behind other frames, and is expected to wait as long
// again.
uint64_t bytes_left_of(uint64_t length, uint64_t carried);

// The bytes behind a server's reports of `rate`, `time` after the report before. The connection may
// have stalled in between, so they count for no longer than the caller's interval between looks.
uint64_t reported_bytes(uint64_t rate, Duration time, Duration look_interval);

// The median of these rates; 0 without any. A rate of 0 was too high to be measured.
uint64_t median_rate(std::vector<uint64_t> rates);
// The time that distance alone may cost a transfer: its handshakes and TCP's slow start.
Duration distance_allowance(Duration round_trip);
// How long a healthy connection may stall on a full link, on which it gets about `rate`.
Duration congestion_allowance(const rpc::LinkEstimate& link, uint64_t rate);
// The bytes that this rate moves in that time.
uint64_t bytes_within(Duration time, uint64_t rate);
// The rate that moves these bytes in that time.
uint64_t rate_of(uint64_t bytes, Duration time);

}  // namespace dogfs::nodes
