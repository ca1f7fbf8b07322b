#pragma once
// Fault-injection points between a decision to delete and the deletion. A real server may stall at
// any of them for any time; the simulator stalls single tasks there, while the rest of the server
// goes on. A task waits with `while (env.buggify(point)) co_await env.sleep(kHoldUpStep);`.

#include <string_view>

#include "core/base/time.h"

namespace dogfs {

inline constexpr Duration kHoldUpStep = 250ms;

inline constexpr std::string_view kLeaderHeldUp = "a leader is held up before it orders deletions";
inline constexpr std::string_view kOrderHeldUp = "an order to delete is held up";
inline constexpr std::string_view kSweeperHeldUp = "a lifecycle's deletion is held up";

// Points at which the simulator stalls a task, to widen the races of directory snapshots.
inline constexpr std::string_view kCutHeldUp = "a leader is held up before it completes a snapshot";
inline constexpr std::string_view kOutcomeHeldUp = "a leader is held up before it sends an outcome";
inline constexpr std::string_view kFreeingHeldUp =
    "a leader is held up before it frees held blocks";

}  // namespace dogfs
