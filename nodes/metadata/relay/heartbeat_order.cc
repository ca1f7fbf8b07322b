#include "nodes/metadata/relay/heartbeat_order.h"

#include "core/proto/cluster_messages.h"

namespace dogfs::nodes {

Result<void> HeartbeatOrder::admit(const proto::HeartbeatRequest& request) {
  if (request.number == 0) return {};
  Latest& latest = latest_[request.node];
  if (request.life == latest.life && request.number < latest.number)
    return fail(Code::kUnavailable, "heartbeat {} arrived after heartbeat {}; send a new one",
                request.number, latest.number);
  latest = {.life = request.life, .number = request.number};
  return {};
}

}  // namespace dogfs::nodes
