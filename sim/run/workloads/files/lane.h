#pragma once
// Runs a lane: a closed loop that performs a workload's operations one after the other. A client
// has Workload::at_once lanes. Workloads with a fixed rate use an open loop (arrivals.h).

#include <cstdint>
#include <functional>

#include "core/base/random.h"
#include "core/env/task.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class User;

// Performs operations one at a time until `over` returns true. `client` is the client's number in
// the history. `user` must outlive the task.
Task<> run_closed_loop(User& user, Workload load, uint32_t client, Random random,
                       std::function<bool()> over);

}  // namespace dogfs::sim
