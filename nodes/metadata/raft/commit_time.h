#pragma once
// How long a group's commits would take with each member as its leader, from measured round trips
// and sync times, and when a member counts as much faster than another. Pure.

#include <map>
#include <span>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {

// A time for each server. A server without one did not answer.
using ServerTimes = std::map<NodeId, Duration>;

// Smaller differences in commit time are noise, and not worth a leadership transfer.
inline constexpr Duration kSlowLeaderMargin = 25ms;
// The timeout of a latency probe. Also the commit time assumed for a leader without a majority.
inline constexpr Duration kRaftProbeLimit = waits::kAnswer;

// The time until a majority of `voters` has an entry of `leader` on disk and has said so. The
// leader's own disk counts like any other, as in core/raft.
Duration commit_time(NodeId leader, std::span<const NodeId> voters, const ServerTimes& round_trips,
                     const ServerTimes& syncs);

// Whether the commit time `fast` justifies a leadership transfer. The relation has no cycles, so
// two slow servers never pass a group back and forth.
inline bool is_much_faster(Duration fast, Duration slow) {
  return 4 * fast + kSlowLeaderMargin <= slow;
}

}  // namespace dogfs::nodes
