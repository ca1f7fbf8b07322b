#pragma once
// Arrivals: the operations of a client whose workload has a rate. They begin when their time has
// come, whether or not earlier ones were answered, so a storm can build up. One that finds
// `under_way_max` others under way enters the history as refused, and is not sent. The same in the
// simulator and beside real servers.

#include <cstdint>
#include <functional>

#include "core/base/random.h"
#include "core/env/task.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class User;

// From the workload's beginning until `over`; then waits for the operations under way. Each
// operation has a user of its own, who shares the client of `user`. `client` is its number in the
// history.
Task<> ask_at_rate(User& user, Workload load, uint32_t client, Random random,
                   std::function<bool()> over);

}  // namespace dogfs::sim
