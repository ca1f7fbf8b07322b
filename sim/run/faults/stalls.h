#pragma once
// Injected stalls: for up to half a minute leaders do not propose the deletions that they have
// decided on, chunk servers do not carry out their orders, or gateways do not delete the objects
// that a lifecycle has chosen (core/env/hold_up.h). The other oracles check the delayed deletions.

#include "core/base/time.h"
#include "sim/check/floors.h"

namespace dogfs::sim {

class Cluster;

// Schedules random stalls between now and `until`.
void schedule_random_stalls(const Cluster& cluster, Instant until);
void count_hold_ups(const Cluster& cluster, Tally& tally);

}  // namespace dogfs::sim
