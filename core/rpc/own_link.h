#pragma once
// OwnLink: what all connections of one Client have seen together. Owned by the Client.

#include "core/base/time.h"
#include "core/env/event.h"

namespace dogfs::rpc {

struct OwnLink {
  explicit OwnLink(Env& env) : probed(env) {}

  // When frames last kept some connection busy, in either direction. This machine's own link may
  // be full then, and delay all other connections.
  Instant congested = Instant::min();
  Event probed;  // notified when an attempt to connect has its first answer, or has ended
};

}  // namespace dogfs::rpc
