#pragma once
// Rules that tell a slow server from a slow network, by the estimates of core/rpc. Readers, writers
// and the primaries of append blocks share them; ../README.md has the cases. Pure functions.

#include <vector>

#include "core/rpc/link_estimate.h"

namespace dogfs::nodes {

// The median of these rates; 0 without any. A rate of 0 was too high to be measured.
uint64_t median_rate(std::vector<uint64_t> rates);
// Whether a connection is slower than the `usual` rate of others by more than TCP's unfairness on
// a shared link explains. The narrow link is then the server's, and another server would be faster.
bool is_far_slower(uint64_t rate, uint64_t usual);
// The time that distance alone may cost a transfer: its handshakes and TCP's slow start.
Duration distance_allowance(const rpc::LinkEstimate& link);
// How long a healthy connection may stall on a full link, on which it gets about `rate`.
Duration congestion_allowance(const rpc::LinkEstimate& link, uint64_t rate);
// The bytes that this rate moves in that time.
uint64_t bytes_within(Duration time, uint64_t rate);

}  // namespace dogfs::nodes
