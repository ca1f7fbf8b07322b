#pragma once
// A lane of a client: operations of a workload, one after the other. A client has as many lanes as
// its workload says it asks at once. The operations of a workload with a rate overlap instead
// (files/arrivals.h).

#include <cstdint>
#include <functional>

#include "core/base/random.h"
#include "core/env/task.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class User;

// From the workload's beginning until `over`, which is asked before each. `client` is its number in
// the history. The user outlives it.
Task<> ask_in_turn(User& user, Workload load, uint32_t client, Random random,
                   std::function<bool()> over);

}  // namespace dogfs::sim
