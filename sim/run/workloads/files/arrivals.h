#pragma once
// Arrivals: the operations of a client whose workload has a rate. They begin on schedule, whether
// or not earlier ones were answered, so overload can build up. An operation that finds
// `under_way_max` others in flight enters the history as refused, and is not sent. Works in the
// simulator and with real servers.

#include <cstdint>
#include <functional>

#include "core/base/random.h"
#include "core/env/task.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class User;

// Issues operations from the workload's beginning until `over`; then waits for those in flight.
// Each runs in its own User object, on the same client as `user`. `client` is that client's number
// in the history.
Task<> run_open_loop(User& user, Workload load, uint32_t client, Random random,
                     std::function<bool()> over);

}  // namespace dogfs::sim
