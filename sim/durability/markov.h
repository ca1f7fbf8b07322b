#pragma once
// The classic model of durability: one stripe on as many disks as it has shards, with exponential
// times to failure and to repair, and a repair that rebuilds all missing shards. It has a closed
// form, against which the planner is checked. Pure.

#include "sim/durability/planner.h"

namespace dogfs::sim {

DurabilityModel one_stripe(const placement::Policy& policy, double failures_per_disk_year,
                           double repair_seconds);

// Returns the yearly probability of data loss. `model` must come from one_stripe().
double markov_yearly_loss(const DurabilityModel& model);

}  // namespace dogfs::sim
