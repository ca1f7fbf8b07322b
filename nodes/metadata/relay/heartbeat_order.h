#pragma once
// HeartbeatOrder: refuses a heartbeat that a later one has overtaken. A heartbeat that was stuck in
// a cut link arrives when the link heals, after newer ones came through a relay; its shard checks
// and confirmations would undo theirs. Owned by the service that takes the heartbeats; one thread.

#include <cstdint>
#include <map>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/proto/messages.h"

namespace dogfs::nodes {

class HeartbeatOrder {
 public:
  // The sender must be registered. kUnavailable if the heartbeat is outdated. A repetition passes,
  // and so does the unnumbered heartbeat of an older server.
  Result<void> admit(const proto::HeartbeatRequest& request);

 private:
  struct Latest {
    uint32_t life = 0;
    uint64_t number = 0;
  };
  std::map<NodeId, Latest> latest_;
};

}  // namespace dogfs::nodes
