#pragma once
// OwnLink: the combined measurements of all connections of one Client. It tells a full link of this
// machine from a slow server. Owned by the Client, and written by its detectors; one thread.

#include "core/base/time.h"
#include "core/env/event.h"
#include "core/rpc/link_estimate.h"
#include "core/rpc/waits.h"

namespace dogfs::rpc {

struct LinkLoad {
  // Whether this machine's link was congested so recently that it may still be saturated.
  bool may_be_full(Instant now) const {
    return congested > now - waits::kHedge - stall_allowance(rate);
  }

  // When frames last kept some connection busy, in either direction. This machine's own link may
  // be full then, and delay all other connections.
  Instant congested = Instant::min();
  uint64_t rate = 0;      // the rate of the connection that was congested last
  Duration round_trip{};  // the latest measurement on any connection; a guess for new ones
  Instant measured{};     // when that was
};

struct OwnLink : LinkLoad {
  explicit OwnLink(Env& env) : probed(env) {}

  Event probed;  // notified when an attempt to connect has its first answer, or has ended
};

}  // namespace dogfs::rpc
